/** How honest users are served under attack. */
import { capitalised, table } from "../reference/markdown.mjs";
import { count, figure, ratio } from "./numbers.mjs";

/** @param {string} load @param {{ requests: number, statuses: Record<string, number>, p95Ms: number }} honest @param {number} p95Ratio */
function rowOf(load, { requests, statuses, p95Ms }, p95Ratio) {
  const served = Object.entries(statuses).reduce((sum, [status, each]) => sum + (status[0] === "2" ? each : 0), 0);
  return [
    capitalised(load),
    `${count(requests - served)} of ${count(requests)}`,
    `${figure(p95Ms)} ms`,
    ratio(p95Ratio),
  ];
}

/** @param {any} report */
function attackText({ heavy, underAttack, p95Ratio, sanctioned, discarded, wrongReplies, overload, missed }) {
  const loads = table(
    ["Beside", "Honest requests that failed", "Their p95", "Ratio to the p95 alone"],
    [
      rowOf("failing requests", underAttack, p95Ratio),
      ...heavy.map((/** @type {any} */ each) => rowOf(each.load, each.honest, each.p95Ratio)),
    ],
  );
  const others = table(
    ["Measurement", "Result"],
    [
      ["Honest users who were sanctioned beside the failing requests", count(sanctioned)],
      ["Wrong replies beside them", count(wrongReplies)],
      ["Execution servers that they cost", count(discarded)],
      ["Served from 1 000 connections, to the rate from 100", ratio(overload.crowdedShare)],
      ["Served in a flood, to the best rate", ratio(overload.served / overload.best)],
      ["The regulator's memory in a short flood, and in the long ones", `${overload.megabytes.join(" and ")} MB`],
    ],
  );
  const verdict = missed.map((/** @type {string} */ target) => `- **Missed:** ${target}.`).join("\n");
  return [loads, others, verdict || "Every target was met."].join("\n\n");
}

/** @type {import("./pages.mjs").Tables} */
export const ATTACK_TABLES = { attack: { of: "attack", text: attackText } };
