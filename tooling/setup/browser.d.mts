/**
 * Path of a Chromium: REDOUBT_CHROMIUM, else Debian's or Google's, else Playwright's own. If there is none, root installs
 * Debian's, and other users get an error that says how to.
 */
export function requireBrowser(): Promise<string>;
