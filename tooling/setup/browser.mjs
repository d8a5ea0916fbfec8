/** Finds a browser for the browser tests, or installs one: Debian's as root, and otherwise Playwright's own. */
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { createRequire } from "node:module";
import { delimiter, isAbsolute, join } from "node:path";
import { runToEnd } from "./child.mjs";
import { projectRoot } from "./workspaces.mjs";

const NAMES = ["chromium", "chromium-browser", "google-chrome", "google-chrome-stable"];
const START_LIMIT_MS = 30_000;
const DOWNLOAD_LIMIT_MS = 4 * 60_000;

const requireFromTests = createRequire(join(projectRoot, "e2e/package.json"));

export class NoBrowser extends Error {
  constructor() {
    super("no Chromium was found: run sudo apt-get install chromium, or set REDOUBT_CHROMIUM to the path of one");
  }

  /**
   * @param {unknown} error
   * @returns {NoBrowser | undefined} if it is that error or among its causes
   */
  static behind(error) {
    if (error instanceof NoBrowser) return error;
    return error instanceof Error ? NoBrowser.behind(error.cause) : undefined;
  }
}

/** Ubuntu's `chromium-browser` may be a stub, and a download may lack its libraries. @param {string} path */
const starts = (path) =>
  existsSync(path) && spawnSync(path, ["--version"], { stdio: "ignore", timeout: START_LIMIT_MS }).status === 0;

/**
 * @param {string} searchPath in the form of PATH
 * @returns {string | undefined}
 */
export function browserOn(searchPath) {
  const folders = searchPath.split(delimiter).filter(isAbsolute);
  return NAMES.flatMap((name) => folders.map((folder) => join(folder, name))).find(starts);
}

/** @returns {string | undefined} the browser that Playwright has downloaded for itself, when it has */
function playwrightBrowser() {
  try {
    return [requireFromTests("@playwright/test").chromium.executablePath()].find(starts);
  } catch {
    return undefined;
  }
}

const findBrowser = () => browserOn(`${process.env.PATH ?? ""}${delimiter}/usr/bin`) ?? playwrightBrowser();

async function installWithApt() {
  if (process.getuid?.() !== 0 || !existsSync("/usr/bin/apt-get")) return undefined;
  process.stderr.write("set-up: installing chromium with apt-get\n");
  const environment = { ...process.env, DEBIAN_FRONTEND: "noninteractive" };
  for (const args of [["update"], ["install", "-y", "--no-install-recommends", "chromium"]]) {
    await runToEnd("apt-get", ["-qq", ...args], { cwd: projectRoot, show: true, environment });
  }
  return findBrowser();
}

function installWithPlaywright() {
  process.stderr.write("set-up: downloading Playwright's Chromium\n");
  const args = [requireFromTests.resolve("@playwright/test/cli"), "install", "--no-shell", "chromium"];
  spawnSync(process.execPath, args, { stdio: ["ignore", 2, 2], timeout: DOWNLOAD_LIMIT_MS });
  return playwrightBrowser();
}

/**
 * @returns {Promise<string>} path of a browser's program
 * @throws {Error} whose message is the remedy: a {@link NoBrowser}, unless REDOUBT_CHROMIUM is wrong
 */
export async function requireBrowser() {
  const chosen = process.env.REDOUBT_CHROMIUM;
  if (chosen && !starts(chosen))
    throw new Error(`REDOUBT_CHROMIUM is ${chosen}, which does not start: set it to a Chromium binary or unset it`);
  const found = chosen || (findBrowser() ?? (await installWithApt()) ?? installWithPlaywright());
  if (found === undefined) throw new NoBrowser();
  return found;
}
