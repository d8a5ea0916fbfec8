export class NoBrowser extends Error {
  /** The lack of a browser, if it is this error or among its causes. */
  static behind(error: unknown): NoBrowser | undefined;
}

/** The first Chromium or Chrome in these folders that starts. */
export function browserOn(searchPath: string): string | undefined;

/**
 * Path of a Chromium: REDOUBT_CHROMIUM, else one on the PATH, else Playwright's own. If there is none, root installs
 * Debian's, and otherwise Playwright downloads its own. If that fails too, it throws a {@link NoBrowser}.
 */
export function requireBrowser(): Promise<string>;
