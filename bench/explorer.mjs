/**
 * `npm run bench:explorer`: measures the state explorer's searches by object, request ID, execution server and time
 * among many versions, in a state master's Postgres filled as a master would fill it. Progress goes to standard error,
 * and one line of JSON to standard output. The data is in a temporary folder that is removed at the end; ten million
 * versions take about 6 GB.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { chmodSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { readFlags } from "./flags.mjs";

const USAGE = `npm run bench:explorer -- [--versions 1000000] [--per-slot 10] [--objects 100000] [--folder DIR] [--json]
Measures the state explorer's searches in a large metadata database.
  --versions  number of versions in the database
  --per-slot  versions per decided slot; fewer means more rows
  --objects   number of objects; must be greater than --per-slot
  --folder    where to create the temporary folder (default: the system's)
  --json      print only the JSON result, without progress
`;
const CHILD = fileURLToPath(new URL("./dist/explorer-run.js", import.meta.url));

const { flags, refuse } = readFlags("bench:explorer", USAGE, {
  versions: { type: "string", default: "1000000" },
  "per-slot": { type: "string", default: "10" },
  objects: { type: "string", default: "100000" },
  folder: { type: "string", default: tmpdir() },
  json: { type: "boolean", default: false },
});
for (const name of /** @type {const} */ (["versions", "per-slot", "objects"]))
  if (!/^[1-9]\d{0,9}$/.test(flags[name])) refuse(`--${name}: a whole number from 1 expected, not "${flags[name]}"`);
if (Number(flags.objects) <= Number(flags["per-slot"])) refuse("--objects must be greater than --per-slot");

const folder = mkdtempSync(join(flags.folder, "redoubt-bench-explorer-"));
// Postgres refuses to run as root and then runs as another user, who must be able to enter.
chmodSync(folder, 0o755);
const args = [CHILD, folder, flags.versions, flags["per-slot"], flags.objects];
const child = spawn(process.execPath, args, { stdio: ["ignore", "inherit", flags.json ? "ignore" : "inherit"] });
for (const signal of /** @type {const} */ (["SIGINT", "SIGTERM"])) process.once(signal, () => child.kill("SIGTERM"));
const [code] = await once(child, "exit");
rmSync(folder, { recursive: true, force: true, maxRetries: 5, retryDelay: 200 });
process.exitCode = code === 0 ? 0 : 1;
