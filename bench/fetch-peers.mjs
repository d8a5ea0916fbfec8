/**
 * Downloads Express, Restate and etcd, which only `--conduit` and `--peers` measure, with npm and Debian's package manager into a folder that
 * later runs reuse. None is installed on the machine or is a dependency of the project.
 */
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { homedir } from "node:os";
import { basename, join } from "node:path";
import { npmCommand, runToEnd } from "../tooling/setup/child.mjs";

/**
 * @typedef {object} Peer that is there and runs on this machine
 * @property {string} version
 * @property {string} folder
 * @property {string} program
 *
 * @typedef {object} Source
 * @property {string} from where it comes from, for whoever reads what is downloaded
 * @property {string} [program] path in its folder; absent for a library
 * @property {string} folderName
 * @property {(folder: string) => Promise<string>} fetch into an empty folder; answers the version
 */

const EXPRESS = "5.3.0";
const RESTATE = "1.8.1";
const RESTATE_SDK = "1.17.2";
const RESTATE_SERVER = `@restatedev/restate-server-${process.platform}-${process.arch}`;

const REASON_LENGTH_MAX = 400;

/** @type {Record<string, Source>} */
const sources = {
  express: {
    from: `express ${EXPRESS} from npm`,
    folderName: `express-${EXPRESS}`,
    async fetch(folder) {
      await install(folder, [`express@${EXPRESS}`]);
      return EXPRESS;
    },
  },
  restate: {
    from: `${RESTATE_SERVER} ${RESTATE} and @restatedev/restate-sdk ${RESTATE_SDK} from npm`,
    folderName: `restate-${RESTATE}-${RESTATE_SDK}`,
    program: `node_modules/${RESTATE_SERVER}/bin/restate-server`,
    async fetch(folder) {
      await install(folder, [`${RESTATE_SERVER}@${RESTATE}`, `@restatedev/restate-sdk@${RESTATE_SDK}`]);
      return RESTATE;
    },
  },
  etcd: {
    from: "etcd-server as this machine's Debian has it",
    folderName: "etcd",
    program: "usr/bin/etcd",
    async fetch(folder) {
      await run("apt-get", ["download", "etcd-server"], folder);
      const archive = readdirSync(folder).find((name) => name.endsWith(".deb")) ?? "";
      await run("dpkg-deb", ["-x", archive, "."], folder);
      rmSync(join(folder, archive));
      return decodeURIComponent(archive.split("_")[1] ?? "");
    },
  },
};

/** @param {string} folder @param {string[]} packages */
async function install(folder, packages) {
  const [npm, leading] = npmCommand();
  const flags = ["--ignore-scripts", "--no-audit", "--no-fund", "--no-package-lock", "--save-exact"];
  writeFileSync(join(folder, "package.json"), '{ "private": true }\n');
  await run(npm, [...leading, "install", "--prefix", folder, ...flags, ...packages], folder);
}

/** @param {string} command @param {string[]} args @param {string} cwd */
async function run(command, args, cwd) {
  const { code, output } = await runToEnd(command, args, { cwd, show: false });
  if (code === 0) return;
  if (output.includes(`spawn ${command} ENOENT`)) throw new Error(`there is no ${command} on this machine`);
  const lines = output.split("\n").filter((line) => /\S/.test(line));
  const faults = lines.filter((line) => /^(E:|npm (error|ERR!))/.test(line));
  const messages = (faults.length > 0 ? faults : lines.slice(-1)).join("; ").slice(0, REASON_LENGTH_MAX);
  throw new Error(`${basename(command)} exited with code ${code}: ${messages}`);
}

/** @param {Source} source @param {string} cache @param {(line: string) => void} print @returns {Promise<Peer>} */
async function peerOf({ from, folderName, program = "", fetch }, cache, print) {
  const folder = join(cache, folderName);
  const versionFile = "peer-version";
  if (!existsSync(join(folder, versionFile))) {
    print(`peers: downloading ${from} into ${folder}`);
    mkdirSync(cache, { recursive: true });
    const fresh = mkdtempSync(join(cache, "download-"));
    try {
      const version = await fetch(fresh);
      if (program !== "") await run(join(fresh, program), ["--version"], fresh);
      writeFileSync(join(fresh, versionFile), version);
      rmSync(folder, { recursive: true, force: true });
      renameSync(fresh, folder);
    } finally {
      rmSync(fresh, { recursive: true, force: true });
    }
  }
  return { version: readFileSync(join(folder, versionFile), "utf8"), folder, program: join(folder, program) };
}

/**
 * @param {(line: string) => void} print
 * @param {string[]} names of those that are wanted
 * @param {string} [cache]
 * @returns {Promise<{ found: Record<string, Peer>, missing: Record<string, string> }>} by name; why one cannot be had
 */
export async function fetchPeers(print, names, cache = join(homedir(), ".cache", "redoubt-bench")) {
  /** @type {Record<string, Peer>} */
  const found = {};
  /** @type {Record<string, string>} */
  const missing = {};
  for (const [name, source] of Object.entries(sources).filter(([each]) => names.includes(each)))
    try {
      found[name] = await peerOf(source, cache, print);
    } catch (error) {
      missing[name] = error instanceof Error ? error.message : String(error);
      print(`peers: ${name} is not available and is skipped: ${missing[name]}`);
    }
  return { found, missing };
}
