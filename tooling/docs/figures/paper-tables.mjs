/** Which of the paper's results reproduce. */
import { table } from "../reference/markdown.mjs";
import { ratio } from "./numbers.mjs";

/** @typedef {import("../../../bench/evaluation/measure.mjs").Measured} Measured */
/** @typedef {Partial<import("../../../bench/evaluation/plan.mjs").Setting>} Setting */
/** @typedef {[claim: string, measure: string, shared: Setting, part: Setting, whole: Setting, least: number]} Claim */

const CLEARLY_MORE = 1.2;
const NEARLY_AS_MUCH = 0.8;
const LARGE = 10_000;
const SMALL = 100;

/** @param {number} workMs @returns {Claim[]} */
const withWork = (workMs) => [
  [
    `With ${workMs} ms of computation, it is much faster than BFT.`,
    "Throughput, to that of the ordered group",
    { figure: "work", callers: 10, workMs },
    { system: "optimized" },
    { system: "ordered" },
    CLEARLY_MORE,
  ],
  [
    `With ${workMs} ms, it comes close to an unprotected server.`,
    "Throughput, to that server's",
    { figure: "work", callers: 10, workMs },
    { system: "optimized" },
    { system: "threads" },
    NEARLY_AS_MUCH,
  ],
];

/** @type {Claim[]} */
const CLAIMS = [
  [
    "A large reply takes much longer than a large request.",
    "Latency with a reply of 10 kB, to that with such a request, in the basic profile",
    { figure: "latency", system: "basic" },
    { requestLength: SMALL, replyLength: LARGE },
    { requestLength: LARGE, replyLength: SMALL },
    CLEARLY_MORE,
  ],
  [
    "The basic configuration slows down with more objects.",
    "Throughput with 1 object, to that with 200",
    { figure: "objects", callers: 10, system: "basic" },
    { objects: 1 },
    { objects: 200 },
    CLEARLY_MORE,
  ],
  [
    "Testing on the state servers improves that.",
    "Throughput of the optimized profile with 200 objects, to that of the basic one",
    { figure: "objects", callers: 10, objects: 200 },
    { system: "optimized" },
    { system: "basic" },
    CLEARLY_MORE,
  ],
  [
    "With a small state, the overhead is negligible.",
    "Throughput with 1 object, to an unprotected server's",
    { figure: "objects", callers: 10, objects: 1 },
    { system: "optimized" },
    { system: "plain" },
    NEARLY_AS_MUCH,
  ],
  [
    "With a large state and no computation, BFT can be faster.",
    "Throughput of the ordered group with 200 objects, to Redoubt's",
    { figure: "objects", callers: 10, objects: 200 },
    { system: "ordered" },
    { system: "optimized" },
    1,
  ],
  ...withWork(1),
  ...withWork(10),
];

/** @param {Measured[]} measured @param {Setting} setting */
function figureAt(measured, setting) {
  const fits = (/** @type {Record<string, unknown>} */ each) =>
    Object.entries(setting).every(([field, value]) => each[field] === value);
  const point = measured.find(fits)?.point;
  return Number(setting.figure === "latency" ? point?.latencyMs.p50 : point?.requestsPerSecond);
}

/** @type {import("./pages.mjs").Tables} */
export const PAPER_TABLES = {
  paper: {
    of: "paper",
    text: ({ measured }) =>
      table(
        ["The paper's result", "Reproduces", "Ratio", "Needs", "Of"],
        CLAIMS.map(([claim, measure, shared, part, whole, least]) => {
          const found = figureAt(measured, { ...shared, ...part }) / figureAt(measured, { ...shared, ...whole });
          return [claim, found >= least ? "Yes" : "**No**", ratio(found), least, measure];
        }),
      ),
  },
};
