/** Shows what the manager's long actions are waiting for. */
import { setTimeout as pause } from "node:timers/promises";
import { ProgressWatch } from "@redoubt/shared";
import type { Administration } from "./administration.ts";
import { note } from "./output.ts";

type LongAction = NonNullable<Awaited<ReturnType<Administration["cluster"]["status"]["query"]>>["actions"]>[number];

const POLL_MS = 2_000;
const FOLLOW_MS = 250;
const SILENCE_MS = 60_000;

/**
 * Polls a job until `progressOf` returns no text, and writes each new text to standard error. Jobs outlive the manager,
 * so this waits through a restart or failover.
 */
export async function follow<Answer>(
  ask: () => Promise<Answer>,
  progressOf: (answer: Answer) => string | false,
  servers?: ProgressWatch,
): Promise<Answer> {
  for (let shown = "", heardAt = performance.now(); ; await pause(FOLLOW_MS)) {
    const [answer] = await Promise.allSettled([ask()]);
    if (answer.status === "rejected") {
      if (performance.now() - heardAt < SILENCE_MS) continue;
      note("no manager answers here any more. The active manager continues; on its host, run: redoubt job list");
      throw answer.reason;
    }
    heardAt = performance.now();
    const text = progressOf(answer.value);
    if (text === false) return answer.value;
    if (text !== shown && text !== "") note(text);
    shown = text;
    await servers?.poll(heardAt);
  }
}

export const describeAction = ({ title, detail, isStuck }: LongAction): string =>
  `${title} is ${isStuck ? "stuck" : "in progress"}: ${detail}`;

/** Writes the servers' progress to standard error. */
export const watchProgress = ({ cluster }: Administration): ProgressWatch =>
  new ProgressWatch(() => cluster.status.query(), note);

/** Until the work is done, writes each new state of the actions of these kinds to standard error. */
export async function whileFollowing<Value>(
  { cluster }: Administration,
  kinds: readonly LongAction["kind"][],
  work: Promise<Value>,
): Promise<Value> {
  let shown = "";
  let isPolling = false;
  let isDone = false;
  const timer = setInterval(async () => {
    if (isPolling) return;
    isPolling = true;
    const status = await cluster.status.query().catch(() => undefined);
    isPolling = false;
    const actions = status?.actions?.filter(({ kind }) => kinds.includes(kind)) ?? [];
    const text = actions.map(describeAction).join("\n");
    if (isDone || text === "" || text === shown) return;
    shown = text;
    note(text);
  }, POLL_MS);
  try {
    return await work;
  } finally {
    isDone = true;
    clearInterval(timer);
  }
}
