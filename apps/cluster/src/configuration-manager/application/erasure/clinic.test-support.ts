/** Erasure over a real database and a history with real digests. The replicas only record the orders that they get. */
import { compileContract, defineContract, secret } from "@redoubt/application/internal";
import type { ManagerStore } from "@redoubt/database";
import type { ErasureOrder, Involvement } from "@redoubt/shared";
import { Client } from "pg";
import { z } from "zod";
import type { Actor, AuditRecord } from "../../api/actor.ts";
import type { Hold } from "../../cluster/retention/holds/types.ts";
import type { TestDatabase } from "../../testing/manager-database.ts";
import { TestJobs } from "../../testing/test-jobs.test-support.ts";
import { FIRST_AT, type Planned, REPLICAS, StoredHistory } from "../history/stored-history.test-support.ts";
import { type ErasureParts, Erasures } from "./erasures.ts";
import { PersonalTypes } from "./personal-types.ts";
import type { OutsideCopy } from "./types.ts";

export const DAY_MS = 86_400_000;
export const ada: Actor = { name: "ada", role: "admin", via: "console" };

const OTHERS = { "rejected requests": 1, "repair plans": 0, "mails in the mailbox": 0 };

const text = z.strictObject({ text: z.string() });
const operation = { title: "Operation", allow: ["user"], input: z.object({}), output: z.object({}) };
const definition = defineContract({
  name: "clinic",
  title: "Clinic",
  version: 1,
  users: {},
  objects: {
    user: { key: "{id}", schema: z.strictObject({ id: z.string() }), linked: true },
    note: { key: "{ward}/{user}", schema: text, sensitive: ["text"] },
    invoice: { key: "{user}", schema: text, sensitive: ["text"], keepHistory: true },
    room: { key: "{id}", schema: text },
  },
  operations: {
    register: {
      ...operation,
      allow: ["anonymous"],
      input: z.object({ password: secret(z.string().min(8).max(64)) }),
      access: [{ object: "user/{$new}", mode: "create" }],
      account: { action: "register", password: "password", token: "token" },
    },
    leave: { ...operation, access: [{ object: "user/{$user}", mode: "delete" }], account: { action: "delete" } },
    visit: {
      ...operation,
      input: z.object({ ward: z.string().max(8) }),
      access: [
        { object: "note/{ward}/{$user}", mode: "write" },
        { object: "invoice/{$user}", mode: "write" },
      ],
    },
  },
});
const compiled = compileContract(definition);
if (!compiled.ok) throw new Error(JSON.stringify(compiled.error));
const types = new PersonalTypes(compiled.value, [compiled.value]);

/** Empties the tables of erasure. */
export async function emptyStore({ database, url }: TestDatabase): Promise<ManagerStore> {
  const client = new Client(url);
  await client.connect();
  await client
    .query('DELETE FROM "Erasure"; DELETE FROM "Deletion"; DELETE FROM "ClusterSetting"')
    .finally(() => client.end());
  return database.answering(async (store) => store);
}

export class Clinic {
  readonly history = new StoredHistory();
  readonly orders: ErasureOrder[] = [];
  readonly audited: AuditRecord[] = [];
  /** What the history was read for. */
  readonly reads: string[] = [];
  /** Objects and principals. */
  readonly held = new Set<string>();
  /** What the replicas find in their history. */
  involvements: Involvement[] = [];
  copies: OutsideCopy[] = [];
  undelivered: string[] = [];
  unconfirmed: string[] = [];
  now = FIRST_AT + DAY_MS;
  needsTwoPersons = false;
  /** Runs while the replicas plan an order. */
  whilePlanning: () => unknown = () => undefined;
  readonly reports = REPLICAS.map(() => ({ appliedThrough: 0, lastDeletionSlot: 0 }));
  jobs = new TestJobs();
  readonly #store: ManagerStore;

  constructor(store: ManagerStore) {
    this.#store = store;
  }

  add(change: Planned): void {
    this.history.add([change]);
    const matters = change.operation === "$repair" || Object.values(change.writes ?? {}).includes(null);
    for (const report of this.reports) {
      report.appliedThrough++;
      if (matters) report.lastDeletionSlot = report.appliedThrough;
    }
  }

  register(id: string): void {
    this.add({ operation: "register", writes: { [`user/${id}`]: { id }, [`$credential/${id}`]: { verifier: "v" } } });
  }

  leave(id: string): void {
    this.add({
      operation: "leave",
      principal: `user:${id}`,
      writes: { [`user/${id}`]: null, [`$credential/${id}`]: null },
    });
  }

  /** Lets this time pass, and then runs the jobs until they rest. */
  async pass(ms = 0): Promise<void> {
    this.now += ms;
    for (let round = 0; round < 4; round++) await this.jobs.step();
  }

  /** What was erased, such as `user/a 1`. */
  get erased(): string[] {
    return this.orders.flatMap(({ objects }) => objects.map(({ object, through }) => `${object} ${through}`)).sort();
  }

  /** Starts a manager. `outside` runs whatever has an effect beyond it. */
  async open(
    own: Partial<ErasureParts> = {},
    outside = async <Value>(effect: () => Value | Promise<Value>): Promise<Value> => effect(),
  ): Promise<Erasures> {
    const { reader } = this.history;
    const learned: Involvement[] = [];
    const isInvolved = (object: string): boolean =>
      learned.some((each) => each.object === object && this.held.has(each.principal));
    this.jobs = new TestJobs(undefined, { now: () => this.now, monotonicMs: () => this.now });
    const erasures = new Erasures({
      jobs: this.jobs,
      database: { answering: (work) => work(this.#store) },
      history: {
        start: () => reader.start(),
        end: () => reader.end(),
        hold: (...held) => reader.hold(...held),
        cursorAt: (time) => reader.cursorAt(time),
        valuesAt: (...asked) => reader.valuesAt(...asked),
        pagesAt: (...asked) => reader.pagesAt(...asked),
        read: (range) => {
          this.reads.push(`from ${range.from}`);
          return reader.read(range);
        },
      },
      types: () => types,
      link: this.#link(outside),
      holds: {
        on: async (erasables) => {
          const held = erasables.filter(
            ({ object, user }) => this.held.has(object) || this.held.has(user ?? "") || isInvolved(object),
          );
          return new Map(held.map(({ object }) => [object, { text: "A court wants it.", path: null } as Hold]));
        },
        users: async () => [...this.held].filter((name) => name.startsWith("user:")),
        involve: (found) => void learned.push(...found),
        count: async () => undefined,
        review: async () => undefined,
      },
      copies: { count: async () => OTHERS, erase: () => outside(() => OTHERS) },
      outsideCopies: async () => this.copies,
      blockedBy: () => undefined,
      delayMs: () => 30 * DAY_MS,
      agreedTime: () => this.now,
      since: () => FIRST_AT,
      restoredAt: 0,
      replicas: () => ({ reports: this.reports, quorum: 2 }),
      needsTwoPersons: () => this.needsTwoPersons,
      checkAsker: async () => undefined,
      ...own,
    });
    await erasures.load();
    const append = (record: AuditRecord) => {
      this.audited.push(record);
      return { finish: async () => undefined };
    };
    erasures.start({ append: (record) => outside(() => append(record)) });
    return erasures;
  }

  #link(outside: <Value>(effect: () => Value) => Promise<Value>): ErasureParts["link"] {
    const planOf = ({ objects, heldPrincipals }: ErasureOrder) => {
      const versions = objects.reduce((sum, { through }) => sum + through, 0);
      const held = this.involvements.filter(
        ({ object, principal }) =>
          heldPrincipals?.includes(principal) && objects.some((each) => each.object === object),
      );
      const counts = { versions, requests: 2, effects: 0 };
      return { ...counts, requestIds: [], kept: this.undelivered, ...(held.length > 0 && { held }), isComplete: true };
    };
    return {
      preview: async (order) => planOf(order),
      erase: async (order, { approve } = {}) => {
        if (this.orders.at(-1)?.id !== order.id) {
          await this.whilePlanning();
          await approve?.(planOf(order));
          await outside(() => this.orders.push(order));
        }
        return { ...planOf(order), id: order.id, number: this.orders.length, slot: 99, at: this.now };
      },
      confirmed: () => REPLICAS.filter((replica) => !this.unconfirmed.includes(replica)),
      unconfirmed: () => this.unconfirmed,
      progress: { doneBytes: 0, totalBytes: 0 },
    };
  }
}
