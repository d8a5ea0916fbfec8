/**
 * What each npm script runs once the checkout is prepared. `start` is the only one that uses the caller's own data and
 * the default ports; the others that need a cluster get a scratch folder and a free block of ports, as flags and as
 * REDOUBT_DATA and REDOUBT_PORT_BASE.
 */

/**
 * @typedef {object} Script
 * @property {import("./build.mjs").Extent | "itself"} prepares how much is built first; `itself`: the program prepares
 *   the checkout as a part of what it reports
 * @property {string[]} program path of a Node program relative to the root, and leading arguments
 * @property {boolean} [takesScratch] gets a data folder and ports of its own
 * @property {boolean} [takesBrowser] gets REDOUBT_CHROMIUM
 * @property {About} [about] absent: the program reads and explains its flags itself
 */

/**
 * @typedef {object} About what `--help` says, and which flags there are besides --json, --help and those of a place
 * @property {string} does
 * @property {Record<string, string>} [flags] by name: what it means, after `<value> ` when it takes one
 * @property {string} [words] what may stand between the flags
 * @property {boolean} [passesOn] flags that are not known here belong to another program
 */

const redoubt = "apps/cli/bin/redoubt.mjs";

/** @type {Record<string, Script>} by name of the npm script */
export const scripts = {
  start: { prepares: "all", program: [redoubt, "up"] },
  dev: {
    prepares: "all",
    program: ["tooling/dev/dev.mjs"],
    takesScratch: true,
    about: {
      does: "Runs a cluster of its own with the bank and a client that keeps it busy, until Ctrl-C; nothing is kept.",
    },
  },
  check: {
    prepares: "no-console",
    program: ["tooling/check/check-command.mjs"],
    about: { does: "Format, lint, types and unit tests. Everything runs, even when something failed." },
  },
  format: {
    prepares: "packages",
    program: ["tooling/check/format.mjs"],
    about: { does: "Rewrites sources in the project's format.", words: "files or folders; all without" },
  },
  lint: {
    prepares: "packages",
    program: ["tooling/check/check-command.mjs", "lint"],
    about: { does: "Format and lint rules." },
  },
  typecheck: {
    prepares: "no-console",
    program: ["tooling/check/check-command.mjs", "types"],
    about: { does: "Types of all packages, tests and tools." },
  },
  unit: {
    prepares: "no-console",
    program: ["tooling/check/check-command.mjs", "unit"],
    about: { does: "Unit tests.", words: "files, and any flag of vitest", passesOn: true },
  },
  test: {
    prepares: "itself",
    program: ["tooling/test/run.mjs"],
    about: {
      does: "All tests that fit into 30 minutes, with clusters of their own.",
      flags: { parts: "<a,b>  only these", full: "the long ones too" },
    },
  },
  "test:full": {
    prepares: "itself",
    program: ["tooling/test/run.mjs", "--full"],
    about: { does: "All tests, the long ones too.", flags: { parts: "<a,b>  only these" } },
  },
  simulate: { prepares: "no-console", program: [redoubt, "simulate"] },
  mutants: {
    prepares: "packages",
    program: ["tooling/mutants/run.mjs"],
    about: {
      does: "Breaks every rule of the protocol once, in a copy of the sources, and sees whether the simulator notices.",
      flags: { seconds: "<n>  for each mutant (60)", "no-control": "without running the right sources first" },
      words: "names of mutants; all without",
    },
  },
  e2e: {
    prepares: "itself",
    program: [
      "tooling/test/run.mjs",
      "--parts",
      "set-up,cluster,recovery,basic,degrees,wipe,confinement,torture,browser",
    ],
    about: { does: "The tests that run real clusters and a browser." },
  },
  "bench:state": { prepares: "no-console", program: ["bench/state.mjs"] },
  "bench:explorer": { prepares: "no-console", program: ["bench/explorer.mjs"] },
  "bench:execution": { prepares: "all", program: ["bench/execution.mjs"], takesScratch: true },
  "bench:queries": { prepares: "all", program: ["bench/queries.mjs"], takesScratch: true },
  bench: { prepares: "all", program: ["bench/run.mjs"], takesScratch: true },
  screenshots: {
    prepares: "all",
    program: ["e2e/screenshots.mjs"],
    takesScratch: true,
    takesBrowser: true,
    about: { does: "Takes the pictures of docs/images, of a cluster of its own with traffic and attacks." },
  },
  package: {
    prepares: "all",
    program: ["tooling/package/pack.mjs"],
    about: {
      does: "Writes redoubt-<version>.tgz, which npm install takes anywhere.",
      flags: { to: "<folder>  where to (here)" },
    },
  },
  torture: { prepares: "all", program: ["e2e/torture/torture.mjs"], takesScratch: true },
  drills: {
    prepares: "all",
    program: ["tooling/test/drills.mjs"],
    takesScratch: true,
    about: {
      does: "Runs attack and failure drills in a cluster of its own and judges what each reports.",
      flags: { write: "make docs/DRILLS.md of it", requests: "<n>  so many transfers first" },
      words: "names of drills, such as A1 B2; all without",
    },
  },
};
