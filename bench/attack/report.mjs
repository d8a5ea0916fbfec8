/** The figures of `npm run bench:attack`, its targets, and its report as text. */
import { isSuccess } from "./traffic.mjs";

/** @typedef {import("../../tooling/test/conduit/visitors.mjs").Answer} Answer */
/** @typedef {ReturnType<typeof figuresOf>} Figures */
/**
 * @typedef {object} Results
 * @property {number} capacity
 * @property {ReturnType<typeof heavyFiguresOf>[]} heavy
 * @property {Figures} [failing]
 * @property {Awaited<ReturnType<typeof import("./overload.mjs").measureOverload>>} [overload]
 */

const SERVED_MIN = 0.995;
const SERVED_BESIDE_HEAVY_MIN = 0.999;
const OVERLOAD_RATE_MIN = 0.8;
const MEMORY_GROWTH_MAX = 1.25;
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

/** @typedef {[target: string, isMet: boolean, kind?: "speed"]} Target */

/** @param {Figures} figures @returns {Target[]} */
const failingTargets = ({ underAttack, attack, p95Ratio, sanctioned, discarded, wrongReplies }) => [
  ["no honest user is sanctioned", sanctioned === 0],
  [`${100 * SERVED_MIN} % of honest requests succeed without a retry`, underAttack.served >= SERVED_MIN],
  [`honest p95 is at most ${P95_RATIO_MAX} times that without the attack`, p95Ratio <= P95_RATIO_MAX, "speed"],
  [`at most ${DISCARDED_MAX} execution servers are discarded`, discarded <= DISCARDED_MAX],
  ["no wrong reply is released", wrongReplies === 0],
  ["the attack reaches the defects", discarded > 0 && 403 in attack.statuses],
];

/** @param {Results["heavy"][number]} figures @returns {Target[]} */
const heavyTargets = ({ load, honest, own, p95Ratio, wrongReplies }) => [
  [`99.9 % of honest requests succeed beside ${load}`, honest.served >= SERVED_BESIDE_HEAVY_MIN],
  [`honest p95 is at most ${P95_RATIO_MAX} times as high beside ${load}`, p95Ratio <= P95_RATIO_MAX, "speed"],
  [`no wrong reply is released beside ${load}`, wrongReplies === 0],
  [`the service also answers ${load}`, own.served > 0 || 401 in own.statuses || 422 in own.statuses],
];

/** @param {NonNullable<Results["overload"]>} figures @returns {Target[]} */
const overloadTargets = ({ crowdedShare, best, served, megabytes }) => [
  [`a flooded cluster serves ${OVERLOAD_RATE_MIN} of its best rate`, served >= OVERLOAD_RATE_MIN * best, "speed"],
  [`an overloaded cluster serves ${OVERLOAD_RATE_MIN} of its best rate`, crowdedShare >= OVERLOAD_RATE_MIN, "speed"],
  ["a flooded and an overloaded cluster still serve requests", served > 0 && crowdedShare > 0],
  ["the memory of an overloaded regulator is level", megabytes[1] <= MEMORY_GROWTH_MAX * megabytes[0]],
];

/**
 * @param {string} load
 * @param {readonly (Record<"quiet" | "beside", readonly import("./traffic.mjs").Checked[]> & { own: readonly Answer[] })[]} turns
 */
export function heavyFiguresOf(load, turns) {
  const beside = turns.flatMap((turn) => turn.beside);
  const alone = summaryOf(turns.flatMap((turn) => turn.quiet));
  const own = summaryOf(turns.flatMap((turn) => turn.own));
  const p95MsByTurn = turns.map((turn) => ({
    alone: summaryOf(turn.quiet).p95Ms,
    beside: summaryOf(turn.beside).p95Ms,
  }));
  const honest = summaryOf(beside);
  const wrongReplies = beside.filter(({ isWrong }) => isWrong).length;
  return { load, honest, own, p95Ratio: honest.p95Ms / alone.p95Ms, p95MsByTurn, wrongReplies };
}

/** @param {string} name @param {Figures["attack"]} summary */
function line(name, { requests, served, statuses, p50Ms, p95Ms, p99Ms }) {
  const counts = Object.entries(statuses).map(([status, count]) => `${count} × ${status}`);
  const times = `p50 ${p50Ms} ms, p95 ${p95Ms} ms, p99 ${p99Ms} ms`;
  return `${name}: ${requests} requests, ${(100 * served).toFixed(2)} % succeeded (${counts.join(", ")}); ${times}.`;
}

/** @param {Figures} figures */
const failingLines = ({ withoutAttack, underAttack, attack, p95Ratio, sanctioned, discarded, wrongReplies }) => [
  line("Honest users without the attack", withoutAttack),
  line("Honest users under attack", underAttack),
  line("Attackers", attack),
  `p95 ratio: ${p95Ratio.toFixed(2)}. Honest users sanctioned: ${sanctioned}. Execution servers discarded: ${discarded}. Wrong replies: ${wrongReplies}.`,
];

/** `faults` are the missed targets that are about behaviour rather than speed. @param {Results} results */
export function reportOf({ capacity, heavy, failing, overload }) {
  const lines = [
    `Capacity: ${capacity.toFixed(0)} requests a second. The honest users sent a third of the capacity before each load.`,
  ];
  if (failing) lines.push(...failingLines(failing));
  for (const { load, honest, own, p95Ratio } of heavy)
    lines.push(`${line(`Beside ${load}`, honest)} p95 ratio: ${p95Ratio.toFixed(2)}.`, line("  That load", own));
  if (overload) {
    const { saturated, crowdedShare, best, offered, served, generatorCores, megabytes } = overload;
    lines.push(
      `A saturated cluster served ${saturated.join(", ")} requests a second. Ten times the callers got ${crowdedShare.toFixed(2)} of that.`,
      `Ten times the rate: ${offered} requests a second were answered and ${served} served, ${(served / best).toFixed(2)} of the best rate. The generator used ${generatorCores.toFixed(2)} cores. The regulator used ${megabytes[0]} MB in a short flood, and up to ${megabytes[1]} MB in the long ones.`,
    );
  }
  const unmet = [
    ...(failing ? failingTargets(failing) : []),
    ...heavy.flatMap(heavyTargets),
    ...(overload ? overloadTargets(overload) : []),
  ].filter(([, isMet]) => !isMet);
  const missed = unmet.map(([target]) => target);
  lines.push(...(missed.length === 0 ? ["All targets are met."] : missed.map((target) => `Missed: ${target}`)));
  return { lines, missed, faults: unmet.flatMap(([target, , kind]) => (kind === "speed" ? [] : target)) };
}
