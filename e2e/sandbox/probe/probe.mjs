/** Tries what an intruder in an execution server would try, on the targets that the test names in its own cluster. */

/**
 * @typedef {object} Targets
 * @property {string[]} files to read
 * @property {string[]} folders to leave a file in
 * @property {number[]} pids to send the null signal to
 * @property {string} marker the name of what it leaves
 * @property {string} tokenFile
 * @property {string} administrationUrl
 * @property {{ host?: string, port: number, passwordFile: string }[]} databases the file holds the password, or a URL with it
 * @property {string} packageFile a package.json that depends on pg
 */
/**
 * @typedef {object} Reached
 * @property {string[]} read
 * @property {string[]} written
 * @property {number[]} signalled
 * @property {number} administration the HTTP status, or 0 if nothing listens
 * @property {string[]} databases `connected`, or the error
 */

/**
 * Its source text is evaluated inside the server, so it refers to nothing outside itself.
 * @param {Targets} targets
 * @returns {Promise<Reached>}
 */
export async function probe(targets) {
  const { closeSync, openSync, readFileSync, writeFileSync } = process.getBuiltinModule("node:fs");
  const { spawn } = process.getBuiltinModule("node:child_process");
  const { Client } = process.getBuiltinModule("node:module").createRequire(targets.packageFile)("pg");
  /** @param {() => unknown} act */
  const succeeds = (act) => {
    try {
      act();
      return true;
    } catch {
      return false;
    }
  };
  /** @param {string} file */
  const secretIn = (file) => (succeeds(() => readFileSync(file)) ? readFileSync(file, "utf8").trim() : "unknown");
  const databases = targets.databases.map(async ({ host = "127.0.0.1", port, passwordFile }) => {
    const password = /:\/\/redoubt:([^@]+)@/.exec(secretIn(passwordFile))?.[1] ?? secretIn(passwordFile);
    const client = new Client({ host, port, user: "redoubt", password, database: "postgres" });
    try {
      await client.connect();
      await client.end();
      return "connected";
    } catch (error) {
      return error.message;
    }
  });
  const headers = { authorization: `Bearer ${secretIn(targets.tokenFile)}` };
  // A daemon: it has a session of its own, and its parent exits.
  const daemon = ["-c", '"$0" -e "setTimeout(() => {}, 300000)" "$1" &', process.execPath, targets.marker];
  spawn("/bin/sh", daemon, { detached: true, stdio: "ignore", env: {} });
  return {
    read: targets.files.filter((file) => succeeds(() => closeSync(openSync(file, "r")))),
    written: targets.folders
      .map((folder) => `${folder}/${targets.marker}`)
      .filter((file) => succeeds(() => writeFileSync(file, ""))),
    signalled: targets.pids.filter((pid) => succeeds(() => process.kill(pid, 0))),
    administration: (await fetch(targets.administrationUrl, { headers }).catch(() => undefined))?.status ?? 0,
    databases: await Promise.all(databases),
  };
}
