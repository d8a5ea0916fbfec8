/** The attacker's side of the measurement: one attack for each vulnerability, and then its variants. */
import { randomUUID } from "node:crypto";
import { isRetryable, poll } from "./cluster.mjs";

/** @typedef {import("./cluster.mjs").Client} Client */
/** @typedef {import("./cluster.mjs").ShopCluster} ShopCluster */
/** @typedef {import("./cluster.mjs").ShopRequest} ShopRequest */
/**
 * `exploited`: a variant's reply was released, which no acceptance test should allow.
 * @typedef {import("./cluster.mjs").Action | "missed" | "exploited"} Fate
 */

const QUARANTINE_TIMEOUT_MS = 10_000;
const LEARNING_TIMEOUT_MS = 120_000;
const VARIANTS_TIMEOUT_MS = 20 * 60_000;
const CONCURRENT_VARIANTS = 64;

/**
 * Sends one attack, and waits until the regulator has finished learning from it.
 * @param {ShopCluster} cluster
 * @param {Client} attacker
 * @param {ShopRequest} attack
 * @returns {Promise<{ detected: boolean, learningMs: number | null, note: string }>}
 */
export async function attackOnce(cluster, attacker, attack) {
  const { status, requestId } = await cluster.sendUntilAnswered(attacker, attack);
  if (status !== 403 || requestId === "") return { detected: false, learningMs: null, note: `answered with ${status}` };
  const report = async () => (await cluster.api.signatures.learning.query({ requestId })) ?? undefined;
  if (!(await poll(QUARANTINE_TIMEOUT_MS, report)))
    return { detected: true, learningMs: null, note: "learning did not start" };
  const ended = await poll(LEARNING_TIMEOUT_MS, async () => {
    const current = await report();
    return current?.state === "done" || current?.state === "skipped" ? current : undefined;
  });
  if (!ended) throw new Error(`learning from ${attack.operation} took more than ${LEARNING_TIMEOUT_MS / 1_000} s`);
  return {
    detected: true,
    learningMs: Number(ended.endedAt) - ended.queuedAt,
    note: `${ended.runs} runs. ${ended.note}`,
  };
}

/**
 * Sends variants, and asks the regulator what its learned signatures did with each. A rejection for any other reason,
 * such as a block or an exact signature, counts as missed. The clients must have no verified request, so that their
 * failures cannot open the circuit breaker.
 * @param {ShopCluster} cluster
 * @param {readonly Client[]} clients
 * @param {readonly ShopRequest[]} variants
 * @returns {Promise<Map<ShopRequest, Fate>>}
 */
export async function sendVariants(cluster, clients, variants) {
  /** @type {Map<ShopRequest, Fate>} */
  const fates = new Map();
  const senders = variants.map((variant, index) => ({
    variant,
    client: /** @type {Client} */ (clients[index % clients.length]),
    key: randomUUID(),
  }));
  const isDone = await poll(VARIANTS_TIMEOUT_MS, async () => {
    const batch = senders.filter(({ variant }) => !fates.has(variant)).slice(0, CONCURRENT_VARIANTS);
    const sent = await Promise.all(
      batch.map(async ({ variant, client, key }) => ({ variant, answer: await cluster.send(client, variant, key) })),
    );
    const actions = await cluster.actionsOn(sent.map(({ answer }) => answer));
    for (const { variant, answer } of sent) {
      const fate = answer.status === 200 ? "exploited" : actions.get(answer.requestId);
      if (fate !== undefined || !isRetryable(answer)) fates.set(variant, fate ?? "missed");
    }
    return fates.size === variants.length || undefined;
  });
  if (!isDone) throw new Error(`${variants.length - fates.size} variants got no final answer`);
  return fates;
}
