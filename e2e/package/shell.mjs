/** Commands as somebody types them, in a shell that knows nothing of the npm that runs the tests. */
import { spawn } from "node:child_process";
import { delimiter } from "node:path";

/** An installation from Git builds the whole product, which takes over ten minutes on a slow machine. */
const limitMs = 20 * 60_000;

// The settings of this repository's npm are in these.
const environment = Object.fromEntries(
  Object.entries(process.env).filter(([name]) => !/^(npm_|REDOUBT_|NODE_ENV$|INIT_CWD$)/i.test(name)),
);
// What npm knows of packages already is new enough for a test.
Object.assign(environment, { npm_config_prefer_offline: "true", npm_config_audit: "false" });

/** @param {string} folder of programs that are found before all others */
export function findFirst(folder) {
  environment.PATH = `${folder}${delimiter}${environment.PATH}`;
}

/** @type {import("node:child_process").ChildProcess | undefined} */
let child;

/** Ends the command that is under way. */
export const endShell = () => child?.kill("SIGTERM");

/**
 * @param {string} folder
 * @param {string} command
 * @returns {Promise<string>} standard output; rejects with the end of everything it said when the command fails
 */
export function shell(folder, command) {
  return new Promise((resolve, reject) => {
    const started = spawn(command, { shell: true, cwd: folder, env: environment, timeout: limitMs });
    child = started;
    let [output, all] = ["", ""];
    started.stdout.setEncoding("utf8").on("data", (text) => {
      output += text;
      all += text;
    });
    started.stderr.setEncoding("utf8").on("data", (text) => {
      all += text;
    });
    started.once("error", reject);
    started.once("close", (code) => {
      if (code === 0) resolve(output);
      else reject(new Error(`ended with code ${code}:\n${all.slice(-3_000)}`));
    });
  });
}
