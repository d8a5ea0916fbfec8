/** After login, returns the user to the page that they originally requested. Pure. */

/** A path of this console, never another site: what a browser reads as one is left out. */
const ownPath = /^\/(?![/\\])[\w\-.~%!$&'()*+,;=:@/?]*$/;

/** Path of the log-in page that remembers the page. */
export const logInPath = (page: string | null): string =>
  page === null || page === "/" || !ownPath.test(page) ? "/login" : `/login?page=${encodeURIComponent(page)}`;

/** The page remembered, else the overview. */
export const pageAfterLogIn = (remembered: string | string[] | undefined): string =>
  typeof remembered === "string" && ownPath.test(remembered) && !remembered.startsWith("/login") ? remembered : "/";
