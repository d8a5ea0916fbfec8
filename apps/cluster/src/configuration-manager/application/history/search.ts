/** Finds changes, and shows a change or an object of the past. */
import {
  type ContractJson,
  isReserved,
  maskedInputNames,
  operationOf,
  replaceSecrets,
} from "@redoubt/application/internal";
import { GENESIS_OPERATION } from "@redoubt/protocol";
import { hasSecretValue, isErased, parseStored, type RequestId, type Slot } from "@redoubt/shared";
import { AdministrationError } from "../../api/actor.ts";
import type { StateLink } from "../../links/state-link.ts";
import { MASK, maskedInput } from "../../quarantine/review/quarantine-payload.ts";
import { describeChanges } from "../../quarantine/review/replay-changes.ts";
import type { ObjectValues } from "../state-explorer/object-values.ts";
import { compareCursors, cursorAfterSlot, cursorOf, parseCursor } from "./cursor.ts";
import { type HistoryFilter, rangeOf } from "./filter.ts";
import type { History, HistoryChange, HistoryCursor, HistoryRange } from "./stream-types.ts";
import { erasureOf, isOwnObject, summaryOf } from "./summary.ts";
import type { ChangeDetail, ChangeSummary, FoundChanges, PastObject } from "./types.ts";

const JOB = "A history search";
/** After this long a search returns what it has, with a cursor. */
const CALL_MS = 3_000;
/** History searches that run at the same time. @limit Administration */
const SEARCHES_MAX = 8;

export interface SearchParts {
  readonly history: History;
  readonly state: Pick<StateLink, "verifiedChanges">;
  readonly values: Pick<ObjectValues, "masked">;
  readonly applications: { readonly contracts: readonly ContractJson[] };
}

export class HistorySearch {
  readonly #parts: SearchParts;
  #running = 0;

  constructor(parts: SearchParts) {
    this.#parts = parts;
  }

  async search(filter: HistoryFilter, after: HistoryCursor | undefined, limit: number): Promise<FoundChanges> {
    if (this.#running >= SEARCHES_MAX)
      throw new AdministrationError("unavailable", `${SEARCHES_MAX} searches are running already. Try again shortly.`);
    this.#running++;
    try {
      const { droppedBefore } = await this.#parts.history.start();
      const found = await this.#scan(filter, after, limit);
      return { ...found, droppedBefore: droppedBefore === null ? null : new Date(droppedBefore).toISOString() };
    } finally {
      this.#running--;
    }
  }

  async #scan(filter: HistoryFilter, after: HistoryCursor | undefined, limit: number) {
    const { history } = this.#parts;
    const { from, to, select: matches } = await rangeOf(history, filter, false);
    const endsAt = performance.now() + CALL_MS;
    const found: HistoryChange[] = [];
    // No value is needed, so the names are taken from the selection, and the reader looks nothing up.
    const select: HistoryRange["select"] = (change, written) => {
      if (found.length > limit || !matches(change, written)) return false;
      const writes = written.map(({ object }) => ({ object, number: 0, before: null, after: "" }));
      found.push({ ...change, reads: [], writes });
      return false;
    };
    const result = (next: HistoryCursor | null): { changes: ChangeSummary[]; next: HistoryCursor | null } => ({
      changes: found.slice(0, limit).map(summaryOf),
      next,
    });
    for await (const { cursor } of history.read({ job: JOB, from: after ?? from, to, select, objects: () => false })) {
      const surplus = found[limit];
      if (surplus) return result(surplus.position);
      if (performance.now() > endsAt && compareCursors(cursor, to) < 0) return result(cursor);
    }
    return result(null);
  }

  async #first(range: Omit<HistoryRange, "job">): Promise<HistoryChange | undefined> {
    for await (const { changes } of this.#parts.history.read({ ...range, job: JOB, withoutReads: true }))
      if (changes[0]) return changes[0];
    return undefined;
  }

  /** A request's verified change, without its objects. `slot` is unknown once the masters have compacted their rows. */
  async ofRequest(requestId: RequestId, slot: Slot | undefined): Promise<HistoryChange | undefined> {
    const { history, state } = this.#parts;
    const objects = (): boolean => false;
    if (slot !== undefined) {
      const range = { from: cursorOf(slot, 0), to: cursorAfterSlot(slot) };
      return this.#first({ ...range, objects, select: (change) => change.requestId === requestId });
    }
    // One replica's word only says where to look.
    const [hint] = (await state.verifiedChanges([requestId])) ?? [];
    if (hint === undefined) return undefined;
    const at = new Date(hint.admittedAt).toISOString();
    return this.#first({ ...(await rangeOf(history, { requestId, since: at, until: at }, false)), objects });
  }

  async change(position: HistoryCursor, unmask: boolean): Promise<ChangeDetail> {
    const { slot, index } = parseCursor(position);
    const change = await this.#first({ from: position, to: cursorOf(slot, index + 1), objects: isOwnObject });
    if (!change) throw new AdministrationError("not-found", `There is no change at position ${position}.`);
    const { contracts } = this.#parts.applications;
    const { operation, reply, writes } = change;
    const changes = describeChanges(
      { reply, writes, omittedWrites: 0 },
      { contracts, operation, hasPassed: true, unmask },
    );
    const input = inputOf(change, contracts, unmask);
    const masked = changes.masked || (!unmask && input !== inputOf(change, contracts, true));
    return { ...summaryOf(change), ...changes, input, masked };
  }

  /** As the requests left it that were admitted up to that time. */
  async object(object: string, at: string, unmask: boolean): Promise<PastObject> {
    if (hasSecretValue(object)) throw new AdministrationError("refused", "The value of a credential is never shown.");
    const { history, values } = this.#parts;
    const from = await history.cursorAt(Date.parse(at));
    const { to, select } = await rangeOf(history, { object, until: at }, false);
    let { number = 0, bytes = null } = (await history.valuesAt([object], from)).get(object) ?? {};
    const range = { job: JOB, from, to, select, objects: (name: string) => name === object, withoutReads: true };
    for await (const { changes } of history.read(range))
      for (const write of changes.flatMap(({ writes }) => writes)) [number, bytes] = [write.number, write.after];
    const { schemaVersion, text } = parseStored(bytes ?? "null");
    if (isErased(bytes))
      return { object, at, number, exists: true, schemaVersion, text: "null", maskedFields: [], ...erasureOf(bytes) };
    const exists = text !== "null";
    const shown = unmask || !exists ? { text, maskedFields: [] } : await values.masked(object, text);
    return { object, at, number, exists, schemaVersion, ...shown };
  }
}

/** Inputs of built-in operations may hold credentials and stored values. */
function inputOf(change: HistoryChange, contracts: readonly ContractJson[], unmask: boolean): string | null {
  if (isReserved(change.operation) || change.operation === GENESIS_OPERATION || isErased(change.input)) return null;
  let input: unknown = JSON.parse(change.input);
  for (const contract of contracts) {
    const secrets = operationOf(contract, change.operation)?.secrets;
    if (secrets) input = replaceSecrets(secrets, input, () => MASK);
  }
  const text = JSON.stringify(input);
  return unmask ? text : JSON.stringify(maskedInput(maskedInputNames(contracts, change.operation), text));
}
