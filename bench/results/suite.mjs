/** The benchmarks whose reports are kept in bench/results.json. */

/**
 * @typedef {object} Benchmark
 * @property {string} script an npm script
 * @property {string} flags
 * @property {true} [isLong] it runs only if it is named, which keeps the others under 90 minutes
 * @property {true} [compares] it takes `--against`
 * @property {string} [image] a file that it writes to `--out`, which is kept in docs/images
 */

/** @type {Record<string, Benchmark>} */
export const SUITE = {
  requests: { script: "bench", flags: "--peers --seconds 3 --warm-up 60" },
  paper: { script: "bench", flags: "--paper", image: "evaluation.svg" },
  // Journals grow and shrink by segments of 8 MiB. With 300 000 requests, these steps move the result by a quarter.
  disk: { script: "bench:retention", flags: "--only growth" },
  rows: { script: "bench", flags: "--rows 100000 --maintenance" },
  idle: { script: "bench", flags: "--idle --requests 10000" },
  conflicts: { script: "bench:conflicts", flags: "" },
  worker: { script: "bench:worker", flags: "", compares: true },
  attack: { script: "bench:attack", flags: "", isLong: true },
};
