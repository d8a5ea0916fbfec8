/**
 * `npm run learning`: how much the regulator learns from one attack on each vulnerability of examples/vulnerable-shop.
 * The example's README describes the method. The exit code is 1 if a target is missed.
 */
import { parseArgs } from "node:util";
import { SHOPPERS } from "../../examples/vulnerable-shop/traffic/legitimate.mjs";
import { attacksOn, VULNERABILITIES } from "../../examples/vulnerable-shop/traffic/variants.mjs";
import { freePortBlock } from "../../tooling/setup/ports.mjs";
import { attackOnce, sendVariants } from "./attacks.mjs";
import { LocalCluster } from "../../e2e/harness/local-cluster.ts";
import { ShopCluster } from "./cluster.mjs";
import { drain, measureFlood } from "./flood.mjs";
import { countFalsePositives, warmUp } from "./legitimate.mjs";
import { linesOf, targetsOf } from "./report.mjs";
import { copySignatures } from "./signatures.mjs";

/** @typedef {import("./cluster.mjs").Client} Client */
/** @typedef {import("./legitimate.mjs").Shop} Shop */

const WARM_UP_REQUESTS = 1_500;
const CLUSTER_SAMPLE = 2_000;
const VARIANT_CLIENTS = 8;
const FLOOD_ROUNDS = 2;
/** The suspect lane runs a request for some seconds and then pauses eight times as long. A period covers both. */
const FLOOD_SECONDS = 30;

const { values: flags } = parseArgs({
  options: {
    seed: { type: "string", default: "1" },
    only: { type: "string" },
    variants: { type: "string", default: "50" },
    legitimate: { type: "string", default: "300000" },
    "all-in-cluster": { type: "boolean", default: false },
    flood: { type: "boolean", default: false },
    "flood-rate": { type: "string", default: "200" },
    data: { type: "string", default: "" },
    "port-base": { type: "string" },
    json: { type: "boolean", default: false },
  },
});

/** @param {string} message */
function printError(message) {
  process.stderr.write(`npm run learning: ${message}\n`);
  if (flags.json) process.stdout.write(`${JSON.stringify({ error: message })}\n`);
}

/** @param {string} message @returns {never} */
function refuse(message) {
  printError(message);
  process.exit(2);
}

/** @param {"seed" | "variants" | "legitimate" | "flood-rate" | "port-base"} name @param {number} min @param {number} max */
function whole(name, min, max) {
  const value = /^\d+$/.test(flags[name] ?? "") ? Number(flags[name]) : Number.NaN;
  return value >= min && value <= max ? value : refuse(`--${name}: expected a whole number from ${min} to ${max}`);
}

const known = VULNERABILITIES.map(({ name }) => name);
const names = [...new Set(flags.only?.split(",") ?? known)];
for (const name of names) if (!known.includes(name)) refuse(`--only: "${name}" is not one of ${known.join(", ")}`);
if (flags.data === "") refuse("--data: expected a folder");
const seed = whole("seed", 0, Number.MAX_SAFE_INTEGER);
const variantCount = whole("variants", 1, 1_000);
const requests = whole("legitimate", 1, 100_000_000);
const rate = whole("flood-rate", 1, 2_000);
const portBase = flags["port-base"] === undefined ? await freePortBlock() : whole("port-base", 1_024, 65_400);
const throughCluster = flags["all-in-cluster"] ? requests : Math.min(requests, CLUSTER_SAMPLE);

/** @param {string} line */
const log = (line) => void process.stderr.write(`${(performance.now() / 1_000).toFixed(0).padStart(4)} s  ${line}\n`);

/** Attacks each vulnerability once, from a new client. @param {Shop} shop */
async function attackAll({ cluster }) {
  const attackers = await cluster.addClients(names.map((name) => `attacker-${name}`));
  const attacked = [];
  for (const [index, name] of names.entries()) {
    const { attack, variants } = attacksOn(name, seed, variantCount);
    const { detected, learningMs, note } = await attackOnce(cluster, /** @type {Client} */ (attackers[index]), attack);
    log(`${name}: ${detected ? "detected" : "not detected"}, ${note}`);
    attacked.push({ name, operation: attack.operation, detected, learningMs, variants });
  }
  return attacked;
}

/** @param {ShopCluster} cluster @returns {Promise<import("./report.mjs").Figures>} */
async function measure(cluster) {
  const shoppers = new Map((await cluster.addClients(SHOPPERS)).map((client) => [client.name, client]));
  const shop = { cluster, shoppers, seed };
  log(`warming up with ${WARM_UP_REQUESTS} legitimate requests`);
  await warmUp(shop, WARM_UP_REQUESTS);
  const attacked = await attackAll(shop);

  // From here on, no variant teaches the regulator more or gets its sender blocked.
  await cluster.setPaused("learning", true);
  await cluster.setPaused("blocking", true);
  const screen = await copySignatures(cluster);
  const visitors = await cluster.addClients(
    Array.from({ length: VARIANT_CLIENTS }, (_, index) => `visitor-${index + 1}`),
  );
  const all = attacked.flatMap(({ variants }) => variants);
  // A variant that no signature matches takes seconds to attribute, and counts as missed whether it is sent or not.
  const sent = all.filter((variant) => flags["all-in-cluster"] || screen("visitor-1", variant) !== undefined);
  log(`sending ${sent.length} of ${all.length} variants; any others match no signature and count as missed`);
  const fates = await sendVariants(cluster, visitors, sent);
  await drain(shop);

  log(`screening ${requests} legitimate requests, ${throughCluster} of them also in the cluster`);
  const tallies = await countFalsePositives(shop, screen, { requests, throughCluster });
  for (const [operation, { example }] of tallies)
    if (example) log(`false positive: ${operation} ${example.slice(0, 500)}`);
  /** @param {"falsePositives" | "suspectLane" | "suspectLaneAsNewCaller" | "suspectLaneInCluster"} field */
  const total = (field) => [...tallies.values()].reduce((sum, tally) => sum + tally[field], 0);
  const legitimate = {
    requests,
    throughCluster,
    falsePositives: total("falsePositives"),
    suspectLane: total("suspectLane") / requests,
    suspectLaneAsNewCaller: total("suspectLaneAsNewCaller") / requests,
    suspectLaneInCluster: total("suspectLaneInCluster") / throughCluster,
  };
  const vulnerabilities = attacked.map(({ name, operation, detected, learningMs, variants }) => {
    /** @param {import("./attacks.mjs").Fate} fate */
    const count = (fate) => variants.filter((variant) => fates.get(variant) === fate).length;
    const tally = tallies.get(operation);
    return {
      name,
      detected,
      variants: variants.length,
      stopped: count("rejected") / variants.length,
      suspectLane: count("suspect-lane") / variants.length,
      falsePositives: tally?.falsePositives ?? 0,
      learningMs,
      exploited: count("exploited"),
      legitimateSuspectLane: tally ? tally.suspectLane / tally.requests : 0,
    };
  });
  if (!flags.flood) return { seed, vulnerabilities, legitimate };

  for (const line of linesOf({ seed, vulnerabilities, legitimate })) log(line);
  log("these are the figures without the flood, which starts now");
  await cluster.setPaused("blocking", false);
  const flood = await measureFlood(shop, { names, rate, rounds: FLOOD_ROUNDS, seconds: FLOOD_SECONDS }, log);
  return { seed, vulnerabilities, legitimate, flood };
}

const cluster = new ShopCluster(new LocalCluster({ data: flags.data, portBase }));
for (const signal of /** @type {const} */ (["SIGINT", "SIGTERM", "SIGHUP"]))
  process.once(signal, () => void cluster.stop().finally(() => process.exit(1)));
try {
  log("starting a cluster with examples/vulnerable-shop");
  await cluster.start();
  const figures = await measure(cluster).finally(() => cluster.stop());
  const targets = targetsOf(figures);
  const failed = targets.filter(({ isMet }) => !isMet).length;
  process.stdout.write(`${linesOf(figures).join("\n")}\n`);
  if (flags.json) process.stdout.write(`${JSON.stringify({ ...figures, passed: targets.length - failed, failed })}\n`);
  process.exitCode = failed === 0 ? 0 : 1;
} catch (error) {
  printError(/** @type {Error} */ (error).message);
  process.exitCode = 1;
}
