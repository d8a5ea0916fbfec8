/**
 * Writes the parts of a repair while the regulator is paused, or rolls them back. A part that is written already changes
 * nothing, so a manager that takes over starts again with the first.
 */
import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { REPAIR_OPERATION, REPAIR_PRINCIPAL } from "@redoubt/shared";
import { describeReply, type SystemRequests } from "../../effects/system-requests.ts";
import type { Incidents } from "../../incidents/records/incidents.ts";
import { inputOf, inverseOf, type Part, probeOf } from "./planning/parts.ts";
import type { RepairRecord, RepairStore } from "./repair-store.ts";

export interface WritingParts {
  readonly store: RepairStore;
  readonly request: SystemRequests["request"];
  readonly incidents: Pick<Incidents, "report" | "close">;
}

/** Time without a written part after which a repair that holds up the service raises an alert. @limit Repair */
const STUCK_MS = 20_000;
const RETRY_MS = 100;
const ROLLBACK_RETRY_MS = 5_000;
/** The regulator will never admit this input. */
const INVALID: ReadonlySet<number> = new Set([400, 404, 413]);

export const incidentKey = (id: number): string => `repair:${id}`;

function reportRepair({ incidents }: WritingParts, id: number, title: string, text: string): void {
  const about = { key: incidentKey(id), kind: "repair", subject: `repair ${id}`, evidence: {} };
  void incidents.report({ ...about, severity: "critical", title, detail: text, text });
}

/** Sends one part until it has an outcome, or `goesOn` is false. Returns why it was refused, if it was. */
async function writePart(
  { request }: WritingParts,
  id: number,
  part: Part,
  goesOn: () => boolean,
): Promise<string | undefined> {
  const call = {
    principal: REPAIR_PRINCIPAL,
    operation: REPAIR_OPERATION,
    key: randomUUID(),
    input: inputOf(id, part),
  };
  while (goesOn()) {
    const reply = await request(call);
    if (reply?.status === 200) break;
    if (reply && (reply.outcome !== "open" || INVALID.has(reply.status))) return describeReply(reply);
    await sleep(RETRY_MS);
  }
  return undefined;
}

/** An inverse that upgrades objects is refused if the part was never written, and then nothing is left to do. */
async function rollBack(
  parts: WritingParts,
  id: number,
  part: Part,
  goesOn: () => boolean,
): Promise<string | undefined> {
  const refusal = await writePart(parts, id, inverseOf(part), goesOn);
  if (refusal === undefined || part.every(({ restored }) => restored === undefined)) return refusal;
  return (await writePart(parts, id, probeOf(part), goesOn)) && refusal;
}

/** Ends a repair that can be neither finished nor rolled back. */
export async function abandon(parts: WritingParts, record: RepairRecord, notice: string): Promise<void> {
  const { id } = record;
  await parts.store.update(record, { notice, finishedAt: new Date().toISOString(), state: "abandoned" });
  const text = `Only some of its objects may have been written. "redoubt repair undo ${id}" plans to restore them.`;
  reportRepair(parts, id, `Repair ${id} was abandoned`, text);
}

/** Returns when the repair is completely written or rolled back, or has been abandoned. Its new state is stored by then. */
export async function writeRepair(parts: WritingParts, record: RepairRecord, closed: AbortSignal): Promise<void> {
  const { store } = parts;
  const { id } = record;
  const isIn = (state: RepairRecord["state"]) => (): boolean => record.state === state && !closed.aborted;
  const stuck = setTimeout(() => {
    const text = `Requests wait until it is written or rolled back. "redoubt repair cancel ${id} --force" resumes them at once.`;
    reportRepair(parts, id, `Repair ${id} is stuck and holds up all requests`, text);
  }, STUCK_MS);
  try {
    // The decision to write is durable before the first write.
    await store.update(record, {});
    const all = await documentParts(store, record, closed);
    if (all.length !== record.parts?.total && (isIn("applying")() || isIn("rolling-back")()))
      return await abandon(parts, record, "The manager's database has lost its parts, for example in a restore.");
    for (const [index, part] of all.entries()) {
      const refusal = await writePart(parts, id, part, isIn("applying"));
      if (!isIn("applying")()) break;
      stuck.refresh();
      if (refusal === undefined) record.parts = { written: index + 1, total: all.length };
      else
        await store.update(record, {
          state: "rolling-back",
          rollback: { parts: index, ending: "failed" },
          notice: refusal,
        });
    }
    if (isIn("applying")()) return await finish(parts, record, "applied");
    for (let left = record.rollback?.parts ?? 0; left > 0 && isIn("rolling-back")();) {
      const refusal = await rollBack(parts, id, all[left - 1] ?? [], isIn("rolling-back"));
      if (refusal === undefined) {
        stuck.refresh();
        left--;
      } else {
        record.notice = `It cannot be rolled back: ${refusal}`;
        await sleep(ROLLBACK_RETRY_MS, undefined, { ref: false });
      }
    }
    if (isIn("rolling-back")()) await finish(parts, record, record.rollback?.ending ?? "failed");
  } finally {
    clearTimeout(stuck);
  }
}

/** Waits for the database, because nothing else may end the pause. */
async function documentParts(store: RepairStore, record: RepairRecord, closed: AbortSignal): Promise<readonly Part[]> {
  while (!closed.aborted && record.state !== "abandoned") {
    const document = await store.document(record.id).catch(() => null);
    if (document !== null) return document?.parts ?? [];
    await sleep(ROLLBACK_RETRY_MS, undefined, { ref: false });
  }
  return [];
}

async function finish(
  parts: WritingParts,
  record: RepairRecord,
  state: "applied" | "cancelled" | "failed",
): Promise<void> {
  const { store, incidents } = parts;
  const { id, undoes, notice } = record;
  const isUndo = state === "applied" && undoes !== null;
  if (isUndo) Object.assign(store.get(undoes), { state: "undone", undoneBy: id });
  const written = state === "applied" ? {} : { parts: record.parts && { ...record.parts, written: 0 } };
  await store.update(record, { state, finishedAt: new Date().toISOString(), ...written });
  void incidents.close(incidentKey(id), `The repair is ${state === "applied" ? state : "rolled back"}.`);
  if (isUndo) void incidents.close(incidentKey(undoes), "The repair is undone.");
  if (state === "failed") reportRepair(parts, id, `Repair ${id} failed and was rolled back`, notice ?? "");
}
