/** Has every replica audit its own pages of a local index, and collects what they find. */
import { randomUUID } from "node:crypto";
import type { IndexFinding, ServerName } from "@redoubt/shared";
import type { StateLink } from "../../links/state-link.ts";

const POLL_MS = 25;
/** Unanswered questions in a row after which a replica is given up. */
const SILENCES_MAX = 3;
/** A replica has this much time after t+1 have finished, plus ten times what those needed. */
const LAGGING_MS = 60_000;

export interface AuditSources {
  readonly state: Pick<StateLink, "replicas" | "auditIndex">;
  readonly clock: { monotonicMs(): number };
  readonly sleep: (ms: number) => Promise<unknown>;
}

export interface ReplicaAudit extends IndexFinding {
  readonly server: ServerName;
  /** `damaged`: it builds the index again. `absent`: it is down or lacks the index. `interrupted`: it began, and gave no result. */
  readonly result: "intact" | "damaged" | "absent" | "interrupted";
}

interface Progress {
  readonly server: ServerName;
  hasBegun: boolean;
  silences: number;
  ended?: ReplicaAudit;
}

/** Yields the number of replicas that are still working. */
export async function* auditOnReplicas(
  { state, clock, sleep }: AuditSources,
  definition: string,
): AsyncGenerator<number, ReplicaAudit[]> {
  const audit = randomUUID();
  const all = state.replicas.toSorted().map((server): Progress => ({ server, hasBegun: false, silences: 0 }));
  const startedAt = clock.monotonicMs();
  let endAt = Number.POSITIVE_INFINITY;
  for (;;) {
    const ask = async (each: Progress) => advance(each, await state.auditIndex(each.server, audit, definition));
    await Promise.all(all.filter(({ ended }) => !ended).map(ask));
    const [open, now] = [all.filter(({ ended }) => !ended).length, clock.monotonicMs()];
    if (open === 0 || now >= endAt) return all.map((each) => each.ended ?? withoutResult(each));
    if (open < all.length / 2) endAt = Math.min(endAt, now + LAGGING_MS + 10 * (now - startedAt));
    yield open;
    await sleep(POLL_MS);
  }
}

const withoutResult = ({ server, hasBegun }: Progress): ReplicaAudit => ({
  server,
  result: hasBegun ? "interrupted" : "absent",
  differences: [],
  examples: [],
});

function advance(progress: Progress, answer: Awaited<ReturnType<StateLink["auditIndex"]>>): void {
  const { server, hasBegun } = progress;
  progress.silences = answer ? 0 : progress.silences + 1;
  // One that begins again has restarted, perhaps because the audit met a corrupt row.
  const isOver = answer?.state === "absent" || (answer?.state === "begun" && hasBegun);
  if (answer?.finding) {
    const { differences, examples } = answer.finding;
    progress.ended = { server, result: differences.length > 0 ? "damaged" : "intact", differences, examples };
  } else if (isOver || progress.silences >= SILENCES_MAX) progress.ended = withoutResult(progress);
  else if (answer) progress.hasBegun = true;
}
