/** Finds the route for a method and path. */
import type { RouteMatch, RouteTable } from "../../../applications/routes/route-table.ts";

export type Route =
  | RouteMatch
  | { readonly kind: "operation"; readonly operation: string; readonly query: string }
  | { readonly kind: "request"; readonly requestId: string }
  | { readonly kind: "openapi" | "health" | "ready" | "server" | "unknown" }
  | { readonly kind: "method"; readonly allow: string };

const OPERATIONS = "/v1/operations/";
const REQUESTS = "/v1/requests/";
const NAME_LENGTH_MAX = 200;
const PLAIN: Readonly<Record<string, Route>> = {
  "/v1/openapi.json": { kind: "openapi" },
  "/healthz": { kind: "health" },
  "/readyz": { kind: "ready" },
};

/** The API's own paths win over the contract's routes. */
export function findRoute(method: string, url: string, ownRoutes: RouteTable): Route {
  const queryAt = url.indexOf("?");
  const path = queryAt < 0 ? url : url.slice(0, queryAt);
  if (path === "*") return { kind: "server" };
  if (path.startsWith(OPERATIONS)) {
    const operation = lastSegment(path, OPERATIONS);
    if (operation === undefined) return { kind: "unknown" };
    return method === "POST" ? { kind: "operation", operation, query: url.slice(path.length + 1) } : only("POST");
  }
  const isRead = method === "GET" || method === "HEAD";
  if (path.startsWith(REQUESTS)) {
    const requestId = lastSegment(path, REQUESTS);
    if (requestId === undefined) return { kind: "unknown" };
    return isRead ? { kind: "request", requestId } : only("GET, HEAD");
  }
  const route = Object.hasOwn(PLAIN, path) ? PLAIN[path] : undefined;
  if (!route) return ownRoutes.match(method, path, url.slice(path.length + 1));
  return isRead ? route : only("GET, HEAD");
}

const only = (allow: string): Route => ({ kind: "method", allow });

function lastSegment(path: string, prefix: string): string | undefined {
  const encoded = path.slice(prefix.length);
  if (encoded === "" || encoded.includes("/") || encoded.length > NAME_LENGTH_MAX) return undefined;
  try {
    return decodeURIComponent(encoded);
  } catch {
    return undefined;
  }
}
