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
const resumable = {
  parts: "<a,b>  run only these parts, in this order",
  resume: "run only the parts that have no result on this commit",
  "not-passed": "run only the parts that have not passed on this commit",
  minutes: "<n>  start no further part after this time",
  jobs: "<n>  how many cluster parts run at once (default 2, or 1 with --parts)",
  list: "only print the parts that would run",
  report: "only print the recorded results",
};

/** @type {Record<string, Script>} by name of the npm script */
export const scripts = {
  start: { prepares: "product", program: [redoubt, "up"] },
  dev: {
    prepares: "all",
    program: ["tooling/dev/dev.mjs"],
    takesScratch: true,
    about: {
      does: "Runs a temporary cluster with the bank and a demo client until Ctrl-C. No data is kept.",
    },
  },
  // The console's build generates the types of its pages.
  check: {
    prepares: "all",
    program: ["tooling/check/check-command.mjs"],
    about: {
      does: "Checks formatting, lint rules, the reference pages and types, and runs the unit tests. Every step runs even if one fails.",
    },
  },
  format: {
    prepares: "packages",
    program: ["tooling/check/format.mjs"],
    about: { does: "Formats the given files or folders, or all sources.", words: "files or folders" },
  },
  docs: {
    prepares: "no-console",
    program: ["tooling/docs/reference/generate.mjs"],
    about: {
      does: "Regenerates the generated pages of docs/reference, the tables of benchmark figures, and the reports of the public types in api/.",
      flags: { check: "only report stale pages; exits with 1 if there are any" },
    },
  },
  lint: {
    prepares: "packages",
    program: ["tooling/check/check-command.mjs", "lint"],
    about: { does: "Checks the lint rules, and that the reference pages are current." },
  },
  typecheck: {
    prepares: "all",
    program: ["tooling/check/check-command.mjs", "types"],
    about: { does: "Type-checks all packages, tests and tools." },
  },
  unit: {
    prepares: "no-console",
    program: ["tooling/check/check-command.mjs", "unit"],
    about: { does: "Runs the unit tests.", words: "files and vitest flags", passesOn: true },
  },
  test: {
    prepares: "itself",
    program: ["tooling/test/run.mjs"],
    about: {
      does: "Runs lint, types, unit tests, 100 simulated clusters, Conduit and the main tasks of the console.",
      flags: { parts: "<a,b>  run only these parts", full: "also run the long parts" },
    },
  },
  "test:full": {
    prepares: "itself",
    program: ["tooling/test/run.mjs", "--full"],
    about: {
      does: "Runs npm test and the tests of every other behaviour, and records each part's result with its commit in .test-full/results.json. Exits with 1 if a part failed, and with 3 if some have not run yet.",
      flags: resumable,
    },
  },
  "test:release": {
    prepares: "itself",
    program: ["tooling/test/run.mjs", "--release"],
    about: {
      does: "Like test:full, and adds old releases, packages, Kubernetes, soak runs, mutants and more seeds.",
      flags: resumable,
    },
  },
  simulate: { prepares: "no-console", program: [redoubt, "test", "simulate"] },
  mutants: {
    prepares: "packages",
    program: ["tooling/mutants/run.mjs"],
    about: {
      does: "Mutation test: breaks one protocol rule at a time in a copy of the sources, and checks that the simulator detects it. Without names, runs all mutants.",
      flags: {
        seconds: "<n>  time limit per mutant (default: 180)",
        "no-control": "skip the control run on the unmodified sources",
      },
      words: "mutant names",
    },
  },
  e2e: {
    prepares: "itself",
    program: [
      "tooling/test/run.mjs",
      "--parts",
      "set-up,cluster,recovery,basic,degrees,wipe,confinement,torture,browser,browser-pages",
    ],
    about: { does: "The tests that run real clusters and a browser." },
  },
  "bench:attack": { prepares: "all", program: ["bench/attack/run.mjs"], takesScratch: true },
  "bench:conflicts": { prepares: "all", program: ["bench/conflicts/run.mjs"], takesScratch: true },
  "bench:state": { prepares: "all", program: ["bench/rows/state.mjs"], takesScratch: true },
  "bench:explorer": { prepares: "no-console", program: ["bench/explorer.mjs"] },
  "bench:erasure": { prepares: "all", program: ["bench/erasure/run.mjs"], takesScratch: true },
  "bench:execution": { prepares: "all", program: ["bench/execution.mjs"], takesScratch: true },
  "bench:queries": { prepares: "all", program: ["bench/queries.mjs"], takesScratch: true },
  "bench:results": { prepares: "all", program: ["bench/results/run.mjs"] },
  "bench:retention": { prepares: "all", program: ["bench/retention.mjs"], takesScratch: true },
  "bench:screening": { prepares: "all", program: ["bench/screening.mjs"], takesScratch: true },
  "bench:worker": { prepares: "all", program: ["bench/worker/run.mjs"], takesScratch: true },
  bench: { prepares: "all", program: ["bench/run.mjs"], takesScratch: true },
  screenshots: {
    prepares: "all",
    program: ["e2e/screenshots.ts"],
    takesScratch: true,
    takesBrowser: true,
    about: {
      does: "Regenerates the screenshots in docs/images from a temporary cluster with traffic and attacks.",
      flags: {
        all: "<folder>  also save every page there, in both themes and on a phone: empty, busy and in an outage",
        only: "<parts>  only some of readme,empty,busy,outage",
      },
    },
  },
  package: {
    prepares: "all",
    program: ["tooling/package/pack.mjs"],
    about: {
      does: "Builds redoubt-<version>.tgz, which npm install can install on any machine.",
      flags: { to: "<folder>  output folder (default: the current one)" },
    },
  },
  torture: { prepares: "all", program: ["e2e/torture/torture.ts"], takesScratch: true },
  learning: {
    prepares: "all",
    program: ["bench/learning/run.mjs"],
    takesScratch: true,
    about: {
      does: "Attacks each vulnerability of examples/vulnerable-shop once on a temporary cluster, and measures how many variants and legitimate requests the learned signatures match. Exits with 1 if a target is missed.",
      flags: {
        seed: "<n>  seed of the attacks and the legitimate requests (default: 1)",
        only: "<a,b>  attack only these vulnerabilities, such as overflow,path-traversal",
        variants: "<n>  variants for each vulnerability (default: 50)",
        legitimate: "<n>  legitimate requests to screen (default: 300000); the first 2000 also go through the cluster",
        "all-in-cluster": "send every legitimate request and every variant through the cluster",
        flood: "also measure honest throughput under a flood of variants from 100 addresses",
        "flood-rate": "<n>  variants per second in the flood (default: 200)",
      },
    },
  },
  drills: {
    prepares: "all",
    program: ["tooling/test/drills.mjs"],
    takesScratch: true,
    about: {
      does: "Runs the attack and failure drills on a temporary cluster and checks their results. Without names, runs all drills.",
      flags: { requests: "<n>  send this many transfers first" },
      words: "drill names, such as A1 B2",
    },
  },
};
