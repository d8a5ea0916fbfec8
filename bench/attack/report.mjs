/** The figures of `npm run bench:attack`, its targets, and its report as text. */
import { isSuccess } from "./traffic.mjs";

/** @typedef {import("../../tooling/test/conduit/visitors.mjs").Answer} Answer */
/** @typedef {ReturnType<typeof figuresOf>} Figures */

const SERVED_MIN = 0.995;
const P95_RATIO_MAX = 3;
const DISCARDED_MAX = 10;

/** @param {readonly Answer[]} answers */
function summaryOf(answers) {
  const times = answers.map(({ ms }) => ms).sort((one, other) => one - other);
  /** @param {number} share */
  const percentile = (share) => Math.round(10 * (times[Math.ceil(share * times.length) - 1] ?? Number.NaN)) / 10;
  /** @type {Record<number, number>} */
  const statuses = {};
  for (const { status } of answers) statuses[status] = (statuses[status] ?? 0) + 1;
  const served = answers.filter(isSuccess).length / answers.length;
  return {
    requests: answers.length,
    served,
    statuses,
    p50Ms: percentile(0.5),
    p95Ms: percentile(0.95),
    p99Ms: percentile(0.99),
  };
}

/**
 * @param {object} run
 * @param {number} run.capacity honest requests a second
 * @param {readonly import("./traffic.mjs").Checked[]} run.quiet honest requests before the attack
 * @param {readonly import("./traffic.mjs").Checked[]} run.attacked honest requests during it
 * @param {readonly Answer[]} run.failing
 * @param {number} run.sanctioned honest users
 * @param {number} run.discarded execution servers
 */
export function figuresOf({ capacity, quiet, attacked, failing, sanctioned, discarded }) {
  const [without, under] = [summaryOf(quiet), summaryOf(attacked)];
  return {
    capacity,
    withoutAttack: without,
    underAttack: under,
    attack: summaryOf(failing),
    p95Ratio: under.p95Ms / without.p95Ms,
    sanctioned,
    discarded,
    wrongReplies: [...quiet, ...attacked].filter(({ isWrong }) => isWrong).length + failing.filter(isSuccess).length,
  };
}

/** @param {Figures} figures @returns {string[]} */
export function missedTargets({ underAttack, attack, p95Ratio, sanctioned, discarded, wrongReplies }) {
  /** @type {[string, boolean][]} */
  const targets = [
    ["no honest user is sanctioned", sanctioned === 0],
    [`${100 * SERVED_MIN} % of honest requests succeed without a retry`, underAttack.served >= SERVED_MIN],
    [`honest p95 is at most ${P95_RATIO_MAX} times that without the attack`, p95Ratio <= P95_RATIO_MAX],
    [`at most ${DISCARDED_MAX} execution servers are discarded`, discarded <= DISCARDED_MAX],
    ["no wrong reply is released", wrongReplies === 0],
    ["the attack reaches the defects", discarded > 0 && 403 in attack.statuses],
  ];
  return targets.filter(([, isMet]) => !isMet).map(([target]) => target);
}

/** @param {Figures} figures @returns {string[]} */
export function linesOf(figures) {
  const { capacity, withoutAttack, underAttack, attack, p95Ratio, sanctioned, discarded, wrongReplies } = figures;
  /** @param {string} name @param {Figures["attack"]} summary */
  const line = (name, { requests, served, statuses, p50Ms, p95Ms, p99Ms }) => {
    const counts = Object.entries(statuses).map(([status, count]) => `${count} × ${status}`);
    const times = `p50 ${p50Ms} ms, p95 ${p95Ms} ms, p99 ${p99Ms} ms`;
    return `${name}: ${requests} requests, ${(100 * served).toFixed(2)} % succeeded (${counts.join(", ")}); ${times}.`;
  };
  const missed = missedTargets(figures);
  return [
    `Capacity: ${capacity.toFixed(0)} requests a second. The honest users sent a third of that.`,
    line("Honest users without the attack", withoutAttack),
    line("Honest users under attack", underAttack),
    line("Attackers", attack),
    `p95 ratio: ${p95Ratio.toFixed(2)}. Honest users sanctioned: ${sanctioned}. Execution servers discarded: ${discarded}. Wrong replies: ${wrongReplies}.`,
    ...(missed.length === 0 ? ["All targets are met."] : missed.map((target) => `Missed: ${target}`)),
  ];
}
