/**
 * Authentication: e-mail and password through better-auth, sessions in the login database, and five-minute tokens for
 * the manager.
 *
 * Sign-up is disabled; an administrator creates users. A token carries the role and the session ID, and the manager
 * verifies it with the public signing keys, so it trusts none of the console's cookies or headers.
 */
import { type AuthClient, createAuthClient, LogInEvents } from "@redoubt/database/auth";
import { betterAuth } from "better-auth";
import { prismaAdapter } from "better-auth/adapters/prisma";
import { APIError, createAuthMiddleware } from "better-auth/api";
import { admin } from "better-auth/plugins/admin";
import { jwt } from "better-auth/plugins/jwt";
import { twoFactor } from "better-auth/plugins/two-factor";
import { environment } from "../env";
import { minPasswordLength } from "../text/password";
import { consoleOrigins, publicAddress, singleSignOnSettings, trustedProxies } from "./endpoints";
import { fromClient, hostOf } from "./forwarded";
import { logInAudit, recordChosenPassword, recordStopped } from "./log-in-audit";
import { logInLimits, sessionOptions, withWait } from "./log-in-limits";
import { passkeys } from "./passkeys";
import { accessControl, people } from "./roles";
import { withCookiesFor } from "./secure-cookies";
import { singleSignOn } from "./single-sign-on";

/** Must match apps/cluster/src/configuration-manager/api/authentication.ts. */
const tokenIssuer = "redoubt-console";
const tokenAudience = "redoubt-administration";

let database: AuthClient | undefined;

const beforeEach = createAuthMiddleware(async ({ path }) => {
  // Users are changed only through the manager, which audits the change.
  if (path.startsWith("/admin/")) throw new APIError("NOT_FOUND", { message: "Use the page People." });
});

/** @param address where people are whom it serves */
function create(address: URL) {
  const { BETTER_AUTH_SECRET, BETTER_AUTH_URL } = environment();
  const url = new URL(BETTER_AUTH_URL);
  const secure = url.protocol === "https:";
  database ??= createAuthClient(environment().AUTH_DATABASE_URL);
  const records = new LogInEvents(database);
  const service = betterAuth({
    appName: "Redoubt",
    baseURL: url.origin,
    trustedOrigins: consoleOrigins,
    secret: BETTER_AUTH_SECRET,
    database: prismaAdapter(database, { provider: "postgresql" }),
    emailAndPassword: {
      enabled: true,
      disableSignUp: true,
      minPasswordLength,
      autoSignIn: false,
      revokeSessionsOnPasswordReset: true,
      onPasswordReset: ({ user }, request) => recordChosenPassword(records, user, request),
    },
    // The manager creates invitation and reset links and stores them in the same way.
    verification: { storeIdentifier: "hashed" },
    session: sessionOptions,
    rateLimit: {
      enabled: true,
      storage: "database",
      window: 60,
      max: 600,
      customRules: {
        "/sign-in/email": { window: 60, max: 20 },
        // Each call stores a row for a while.
        "/single-sign-on/begin": { window: 60, max: 60 },
      },
    },
    hooks: { before: beforeEach },
    telemetry: { enabled: false },
    advanced: {
      // Cookies ignore ports: two clusters on one machine would otherwise log each other out.
      cookiePrefix: `redoubt-${url.port === "" ? "default" : url.port}`,
      useSecureCookies: secure,
      // Lax, so that the link in an alert opens the page it names; changes from elsewhere are stopped by their origin (proxy.ts).
      defaultCookieAttributes: { sameSite: "lax", httpOnly: true, secure },
    },
    plugins: [
      twoFactor(),
      logInLimits,
      admin({ ac: accessControl, roles: people, defaultRole: "viewer", adminRoles: ["admin"] }),
      jwt({
        jwks: { rotationInterval: 30 * 24 * 60 * 60, gracePeriod: 24 * 60 * 60 },
        jwt: {
          issuer: tokenIssuer,
          audience: tokenAudience,
          expirationTime: "5m",
          definePayload: ({ user, session }) => ({
            email: user.email,
            name: user.name,
            role: typeof user.role === "string" ? user.role : "viewer",
            sid: session.id,
          }),
        },
      }),
      ...passkeys(address),
      singleSignOn({ settings: singleSignOnSettings, address: publicAddress, records }),
      logInAudit(records),
    ],
  });
  return Object.assign(service, { records });
}

export type Auth = ReturnType<typeof create>;
const instances = new Map<string, Auth>();

/** One instance per console address, created lazily because the environment is unavailable at build time. */
export function auth(address = environment().BETTER_AUTH_URL): Auth {
  const { origin } = new URL(address);
  const instance = instances.get(origin) ?? create(new URL(origin));
  instances.set(origin, instance);
  return instance;
}

/** Answers a call of the log-in service. */
export async function answerLogIn(received: Request): Promise<Response> {
  const request = fromClient(received, await trustedProxies());
  if (request instanceof Response) return request;
  const { headers } = request;
  const origins = await consoleOrigins();
  // An inner proxy may replace the host with its own, but not the origin.
  const address =
    origins.find((origin) => origin === headers.get("origin")) ??
    origins.find((origin) => new URL(origin).host === hostOf(headers));
  const { handler, records } = auth(address);
  const response = await handler(request);
  await recordStopped(records, request, response);
  return withCookiesFor(request, await withWait(response));
}

/** The manager token for the session in these headers; null when nobody is logged in. */
export async function managerToken(headers: Headers): Promise<string | null> {
  if (!headers.has("cookie")) return null;
  try {
    return (await auth().api.getToken({ headers })).token;
  } catch (error) {
    if (isUnauthorized(error)) return null;
    throw error;
  }
}

function isUnauthorized(error: unknown): boolean {
  return typeof error === "object" && error !== null && "status" in error && error.status === "UNAUTHORIZED";
}
