/**
 * Runs before every page: sets the content security policy, and proxies calls to the configuration manager.
 *
 * Calls under /api/trpc and sockets under /live go to the current primary manager, with a five-minute token instead of
 * the cookie. The manager authorises each of them again, so nothing depends on this file alone. A socket upgrade is
 * never answered here, even to refuse it, because the client would hang; without a token, the manager's handshake
 * rejects it.
 */
import { type NextRequest, NextResponse } from "next/server";
import { managerToken } from "./server/auth";
import { contentSecurityPolicy } from "./server/content-security-policy";
import { consoleOrigins, managerUrl } from "./server/endpoints";
import { wrongOriginSentence } from "./text/wrong-origin";

/** Read when redirecting to the login page (server/session.ts). */
const PAGE_HEADER = "x-page";
const trpcPrefix = "/api/trpc/";
/** Nobody listens there: an upgrade without a manager fails at once instead of hanging. */
const nowhere = "http://127.0.0.1:9";

export async function proxy(request: NextRequest): Promise<NextResponse> {
  const { pathname, search } = request.nextUrl;
  if (pathname === "/live" || pathname.startsWith("/live/")) return toManager(request, `/live${search}`);
  // Sent by mail clients without an origin; the link itself is the authorisation (RFC 8058).
  if (pathname === "/unsubscribe" && request.method === "POST") return toManager(request, `/unsubscribe${search}`);
  // The cluster's probe that the address in its messages reaches this console.
  if (pathname === "/reached") return toManager(request, `/reached${search}`);
  // Download of an isolated server's archive.
  if (pathname.startsWith("/isolated/")) return toManager(request, pathname);
  // A call with an API token uses no cookie, so its origin does not matter.
  if (pathname.startsWith(trpcPrefix) && apiTokenOf(request) === null && !(await isOurs(request)))
    return refusal(403, wrongOriginSentence);
  if (pathname.startsWith(trpcPrefix)) return toManager(request, `/trpc/${pathname.slice(trpcPrefix.length)}${search}`);
  return page(request);
}

/**
 * CSRF check: a mutation must come from our own origin and be JSON, which no foreign form can send. SameSite cookies
 * are not enough, because they ignore ports.
 */
async function isOurs(request: NextRequest): Promise<boolean> {
  if (request.method === "GET") return true;
  const origin = request.headers.get("origin");
  const type = request.headers.get("content-type")?.split(";")[0]?.trim();
  return origin !== null && type === "application/json" && (await consoleOrigins()).includes(origin);
}

/** Uses the manager's error format, so that pages show the message. */
function refusal(httpStatus: 403 | 503, message: string): NextResponse {
  const [code, name] = httpStatus === 403 ? [-32003, "FORBIDDEN"] : [-32603, "SERVICE_UNAVAILABLE"];
  const error = { json: { message, code, data: { code: name, httpStatus, fields: [] } } };
  return NextResponse.json({ error }, { status: httpStatus });
}

const apiTokenOf = (request: NextRequest): string | null =>
  /^Bearer (rat_\S+)$/.exec(request.headers.get("authorization") ?? "")?.[1] ?? null;

async function toManager(request: NextRequest, path: string): Promise<NextResponse> {
  const [url, token] = await Promise.all([
    managerUrl(),
    apiTokenOf(request) ?? managerToken(request.headers).catch(() => undefined),
  ]);
  const isUpgrade = request.headers.get("upgrade")?.toLowerCase() === "websocket";
  if (url === null && !isUpgrade) return refusal(503, "The configuration manager has no primary at the moment.");
  if (token === undefined && path.startsWith("/trpc/"))
    return refusal(503, "Your session cannot be checked: the log-in database is unavailable.");
  const headers = new Headers(request.headers);
  headers.delete("cookie");
  headers.delete("authorization");
  if (token) headers.set("authorization", `Bearer ${token}`);
  return NextResponse.rewrite(new URL(path, url ?? nowhere), { request: { headers } });
}

function page(request: NextRequest): NextResponse {
  const nonce = Buffer.from(crypto.getRandomValues(new Uint8Array(18))).toString("base64");
  const policy = contentSecurityPolicy(nonce);
  const headers = new Headers(request.headers);
  headers.set("x-nonce", nonce);
  headers.set(PAGE_HEADER, request.nextUrl.pathname + request.nextUrl.search);
  headers.set("content-security-policy", policy);
  const response = NextResponse.next({ request: { headers } });
  response.headers.set("content-security-policy", policy);
  return response;
}

export const config = {
  matcher: ["/((?!_next/static|_next/image|api/auth|icon.svg).*)"],
};
