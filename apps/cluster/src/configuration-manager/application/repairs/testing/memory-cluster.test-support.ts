/** The market without servers: its state and history in memory, with the product's own transactions, indexes and tests. */
import {
  derivedId,
  isIndexObject,
  judgeStored,
  type OutboxEntry,
  parseObject,
  runOperation,
  StoredData,
  storedOutput,
} from "@redoubt/application/internal";
import { composeReply, computeRequestId, digestInput, keyedRequestId } from "@redoubt/protocol";
import {
  canonicalJson,
  type Digest,
  isAbsent,
  OUTBOX_PRINCIPAL,
  REPAIR_OPERATION,
  SCHEDULER_PRINCIPAL,
} from "@redoubt/shared";
import { sha256 } from "../../../../applications/load-application.ts";
import { createHasher } from "../../../../runtime/hasher.ts";
import { compareCursors, cursorOf, parseCursor } from "../../history/cursor.ts";
import { droppedHistory } from "../../history/decided-order.ts";
import type { ChangeFacts, History, HistoryChange, HistoryCursor } from "../../history/stream-types.ts";
import type { PlannerPorts } from "../planning/planner.ts";
import type { Version } from "../planning/reexecution.ts";
import type { Bytes, Read, Write } from "../planning/repaired-state.ts";
import { acceptance, contract, handlers } from "./market.test-support.ts";

export const VERSION: Version = { hash: "market", contract, data: new StoredData(contract) };
const { data } = VERSION;
const hasher = createHasher();

export interface Call {
  readonly key: string;
  readonly principal: string;
  readonly operation: string;
  readonly input: unknown;
}

type Facts = Pick<ChangeFacts, "operation" | "input" | "principal" | "now" | "seed">;

interface Output {
  readonly reply: { readonly status: number; readonly body: string };
  readonly reads: readonly string[];
  readonly writes: readonly Write[];
}

async function runHandler({ operation, input, principal, now, seed }: Facts, read: Read): Promise<Output> {
  const parsed = (object: string): unknown => JSON.parse(read(object) ?? "null");
  const deriveId = (label: string): string => derivedId(sha256, seed, label);
  const run = { contract, handlers, operation, input: JSON.parse(input), principal, now, requestId: "", deriveId };
  return storedOutput(contract, operation, await runOperation({ ...run, read: parsed }), read);
}

/** Adds the index writes, unless a page is missing. Undefined if a unique value is taken. */
function recordOf(facts: Facts, output: Output, read: Read) {
  const derived = data.deriveIndexWrites(output.writes, read);
  if (derived.kind === "failed") return undefined;
  const index = derived.reads.every((object) => read(object) !== undefined) ? derived : { reads: [], writes: [] };
  const stored = (object: string): Bytes => read(object) ?? null;
  return {
    ...facts,
    applicationVersion: VERSION.hash,
    reply: composeReply(output.reply.status, output.reply.body),
    reads: [...new Set([...output.reads, ...index.reads])].map((object) => ({
      object,
      number: 0,
      bytes: stored(object),
    })),
    writes: [...output.writes, ...index.writes].map(({ object, value }) => ({
      object,
      number: 0,
      before: stored(object),
      after: value,
    })),
  };
}

export class MemoryCluster {
  readonly changes: HistoryChange[] = [];
  /** History before this cannot be read. */
  horizon = cursorOf(1, 0);
  readonly #state = new Map<string, string>();
  readonly read = (object: string): Bytes => this.#state.get(object) ?? null;

  /** Undefined if the request fails, and so leaves no change. */
  async send({ key, principal, operation, input: value }: Call): Promise<HistoryChange | undefined> {
    const input = canonicalJson(value);
    const facts = { operation, input, principal, now: 1_000, seed: sha256(key) as Digest };
    const output =
      operation === REPAIR_OPERATION
        ? { ...data.repair(input, this.read), reads: [] }
        : await runHandler(facts, this.read);
    const record = recordOf(facts, output, this.read);
    if (!record) return undefined;
    const slot = this.changes.length + 1;
    const plainId = computeRequestId(hasher, principal, key, operation, digestInput(hasher, input));
    const requestId = keyedRequestId(sha256, plainId) ?? plainId;
    const where = { position: cursorOf(slot, 0), cursor: cursorOf(slot + 1, 0), at: slot, epoch: 1 };
    this.changes.push({ ...record, ...where, requestId, attempt: 1, executionServer: "execution-server-1" });
    for (const { object, after } of record.writes) this.#state.set(object, after);
    return this.changes.at(-1);
  }

  /** Empties the outbox, as the manager does. */
  async deliver(): Promise<void> {
    for (const { id, name } of this.values("$outbox/") as OutboxEntry[]) {
      const { payload } = JSON.parse(this.read(`$effect/${id}`) ?? "") as { readonly payload: unknown };
      if (name === "bonus")
        await this.send({ key: id, principal: SCHEDULER_PRINCIPAL, operation: "mint", input: payload });
      const input = { remove: [id], update: [], nonce: "" };
      await this.send({ key: id, principal: OUTBOX_PRINCIPAL, operation: "$outbox-record", input });
    }
  }

  values(prefix: string): unknown[] {
    return Object.values(this.objects((object) => object.startsWith(prefix)));
  }

  /** By default everything but index pages, whose layout depends on the order of writes. */
  objects(isWanted = (object: string): boolean => !object.startsWith("$index/")): Record<string, unknown> {
    const present = [...this.#state].filter(([object, bytes]) => isWanted(object) && !isAbsent(bytes));
    return Object.fromEntries(present.map(([object, bytes]) => [object, JSON.parse(bytes)]));
  }

  #slotOf(cursor: HistoryCursor): number {
    if (compareCursors(cursor, this.horizon) < 0) throw droppedHistory(0);
    return parseCursor(cursor).slot;
  }

  readonly history: History = {
    hold: () => () => undefined,
    start: async () => ({ cursor: this.horizon, droppedBefore: null }),
    end: async () => cursorOf(this.changes.length + 1, 0),
    cursorAt: async () => cursorOf(1, 0),
    valuesAt: async (objects, cursor) => {
      const writes = this.changes.slice(0, this.#slotOf(cursor) - 1).flatMap((change) => change.writes);
      const bytesOf = (object: string): Bytes => writes.findLast((write) => write.object === object)?.after ?? null;
      return new Map(objects.map((object) => [object, { number: 0, bytes: bytesOf(object) }]));
    },
    read: ({ from = this.horizon, to = cursorOf(this.changes.length + 1, 0), select }) => {
      const changes = this.changes.slice(this.#slotOf(from) - 1, parseCursor(to).slot - 1);
      return (async function* () {
        yield { changes: changes.filter((change) => select?.(change, change.writes) ?? true), cursor: to };
      })();
    },
  };

  readonly ports: PlannerPorts = {
    valuesAt: this.history.valuesAt,
    upgrade: () => Promise.reject(new Error("the market has one schema")),
    violation: () => Promise.reject(new Error("the market has no invariants")),
    versionOf: () => VERSION,
    deriveKey: sha256,
    async replay({ operation, inputText: input, principal, past }) {
      if (!past) throw new Error("a repair gives a state");
      const given = new Map(past.state.map(({ object, bytes }) => [object, bytes]));
      const read: Read = (object) => given.get(object);
      const facts = { operation, input, principal, now: past.now, seed: past.seed };
      const output = await runHandler(facts, read);
      const unknown = output.reads.find((object) => !given.has(object));
      if (unknown) throw new Error(`${unknown} was not given`);
      const record = recordOf(facts, output, read);
      const by = { server: "execution-server-1", incarnation: "", testers: [], ms: 0 };
      if (!record) return { ...by, kind: "threw", check: "thrown", detail: "" };
      const verdict = judgeStored(acceptance, record, parseObject);
      const result = { reply: record.reply, writes: record.writes, omittedWrites: 0 };
      if (verdict.pass) return { ...by, kind: "passed", result };
      if (record.writes.some(({ object }) => isIndexObject(object))) throw new Error(verdict.detail);
      return { ...by, kind: "failed", check: verdict.check, detail: verdict.detail, result };
    },
  };
}
