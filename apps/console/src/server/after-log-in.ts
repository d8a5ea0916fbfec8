/** After login, returns the user to the page that they originally requested. Pure. */

/** A path on this console. Anything that a browser would read as another site is rejected. */
const ownPath = /^\/(?![/\\])[\w\-.~%!$&'()*+,;=:@/?]*$/;

/** Path of the log-in page that remembers the page. */
export const logInPath = (page: string | null): string =>
  page === null || page === "/" || !ownPath.test(page) ? "/login" : `/login?page=${encodeURIComponent(page)}`;

/** The page remembered, else the overview. */
export const pageAfterLogIn = (remembered: string | string[] | undefined): string =>
  typeof remembered === "string" && ownPath.test(remembered) && !remembered.startsWith("/login") ? remembered : "/";
