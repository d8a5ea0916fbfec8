/**
 * The execution pool of one checkout. It is a process of its own, because an earlier release needs another Node.js.
 * It answers each message with the CPU time of a worker in a new round.
 */
import { join, resolve } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import { cpuMs, timeRound } from "./cpu-time.mjs";

const POLL_MS = 10;
const USER = { id: "1".repeat(32), username: "ada", email: "ada@example.org", bio: "", image: "", following: [] };
const ACCOUNT = { holder: "Ada", checking: 5, savings: 0 };
const REQUESTS = {
  conduit: {
    operation: "update-user",
    principal: `user:${USER.id}`,
    input: { user: { bio: "Writes programs" } },
    provided: { [`user/${USER.id}`]: USER },
  },
  bank: {
    operation: "transfer",
    principal: "ada",
    input: { from: 1, to: 2, amount: 1 },
    provided: { "account/1": ACCOUNT, "account/2": ACCOUNT },
  },
};

const [checkout = "", example = "", data = ""] = process.argv.slice(2);
/** @type {typeof import("@redoubt/cluster/bench")} */
const parts = await import(pathToFileURL(resolve(checkout, "apps/cluster/dist/bench.js")).href);
const bundled = await parts.bundleApplication(resolve(checkout, "examples", example), join(data, "bundles"));
if (!bundled.ok) throw new Error(parts.bundleProblemText(bundled.error));

/** @type {(outcome: number | string) => void} */
let report = () => {};
const pool = parts.createExecutionPool({
  application: bundled.value,
  workers: 1,
  handlers: {
    onRead: (execution, object) => pool.provide(execution, object, null),
    onFinished: (_, { reply }) => report(reply.status),
    onFailed: (_, reason, detail) => report(`${reason}: ${detail}`),
    onStartFailed(detail) {
      throw new Error(detail);
    },
  },
});
const { principal, ...request } = REQUESTS[/** @type {keyof typeof REQUESTS} */ (example)];
const context = { principal, now: Date.now(), seed: "5eed", requestId: "request" };

async function run() {
  const before = cpuMs().exited;
  const outcome = await new Promise((done) => {
    report = done;
    pool.start({ ...request, execution: "execution", context, disposable: true });
  });
  if (outcome !== 200) throw new Error(`${request.operation} of ${example}: ${outcome}`);
  // A worker's time shows once it has been reaped. Waiting for the next one's start instead would add the cost of polling.
  while (cpuMs().exited === before) await pause(POLL_MS);
}

process.on("message", async () => process.send?.(await timeRound(run)));
process.on("disconnect", () => void pool.close());
process.send?.("ready");
