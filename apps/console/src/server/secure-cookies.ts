import { firstForwarded } from "./forwarded";

/** Marks cookies as Secure when the user logs in over HTTPS through a proxy. */
export function withCookiesFor({ headers }: Request, response: Response): Response {
  const isSecure = firstForwarded(headers, "proto") === "https" || headers.get("origin")?.startsWith("https:");
  const cookies = response.headers.getSetCookie();
  if (!isSecure || cookies.length === 0) return response;
  response.headers.delete("set-cookie");
  for (const cookie of cookies)
    response.headers.append("set-cookie", /;\s*secure/i.test(cookie) ? cookie : `${cookie}; Secure`);
  return response;
}
