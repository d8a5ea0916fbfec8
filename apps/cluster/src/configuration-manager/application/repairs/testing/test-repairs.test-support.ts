/** Repairs of a cluster in memory. A second instance on the same one is a manager after a restart. */
import type { IncidentFact } from "@redoubt/protocol";
import type { Actor } from "../../../api/actor.ts";
import { TestJobs } from "../../../testing/test-jobs.test-support.ts";
import type { HistoryChange } from "../../history/stream-types.ts";
import { type RepairDatabase, RepairStore } from "../repair-store.ts";
import { type PlanOptions, Repairs, type RepairsParts } from "../repairs.ts";
import type { RepairDetails } from "../types.ts";
import { contract } from "./market.test-support.ts";
import { MemoryCluster, VERSION } from "./memory-cluster.test-support.ts";

export const ADMIN: Actor = { name: "ada", role: "admin", via: "console" };

export class TestRepairs {
  readonly cluster = new MemoryCluster();
  readonly incidents = new Map<string, IncidentFact>();
  /** Of the next plans. */
  options: Partial<PlanOptions> = {};
  pausedFor: number | undefined;
  repairs: Repairs;
  store: RepairStore | undefined;
  readonly settings = new Map<string, string>();
  #selected: readonly HistoryChange[] = [];

  constructor(overrides: (own: RepairsParts) => Partial<RepairsParts> = () => ({})) {
    this.repairs = this.restart(overrides);
  }

  restart(overrides: (own: RepairsParts) => Partial<RepairsParts> = () => ({})): Repairs {
    const own = this.#parts();
    this.pausedFor = undefined;
    this.store = own.store;
    this.repairs = new Repairs({ ...own, ...overrides(own) });
    this.repairs.open({ settings: new Map([["repairs", JSON.parse(this.settings.get("repairs") ?? "[]")]]) });
    return this.repairs;
  }

  async idle(): Promise<void> {
    await this.repairs.jobs.running[0]?.step();
  }

  async outcomeOf(started: Promise<{ readonly id: number }>): Promise<RepairDetails> {
    const { id } = await started;
    await this.idle();
    return this.repairs.show(id, 10_000);
  }

  plan(removed: readonly (HistoryChange | undefined)[], dropConflicts = false): Promise<RepairDetails> {
    this.#selected = removed.filter((change) => change !== undefined);
    return this.outcomeOf(this.repairs.plan({ check: "test" }, { dropConflicts, ...this.options }, ADMIN));
  }

  undo(id: number): Promise<RepairDetails> {
    return this.outcomeOf(this.repairs.undo(id, { dropConflicts: true, ...this.options }, ADMIN));
  }

  apply(
    { id }: { readonly id: number },
    options: { includeLater?: boolean; sendNewEffects?: boolean } = {},
  ): Promise<RepairDetails> {
    return this.outcomeOf(
      this.repairs.apply({ id, reason: "test", includeLater: false, sendNewEffects: false, ...options }, ADMIN),
    );
  }

  get tables() {
    const stored = this.settings;
    const settings = {
      set: async (key: string, value: unknown) => void stored.set(key, JSON.stringify(value)),
      setDocument: async (name: string, json: string) => void stored.set(name, json),
      document: async (name: string) => stored.get(name),
      removeDocument: async (name: string) => void stored.delete(name),
    };
    return { settings };
  }

  #parts(): RepairsParts {
    const { cluster } = this;
    const use = (work: (store: unknown) => unknown) => work(this.tables);
    return {
      store: new RepairStore({ answering: use, persistently: use } as unknown as RepairDatabase),
      jobs: new TestJobs(),
      history: cluster.history,
      ports: cluster.ports,
      regulator: {
        pauseFor: (id) => {
          this.pausedFor = id;
        },
        readPause: async () => ({ repair: this.pausedFor ?? null, drainedAt: cluster.changes.length }),
      },
      request: async ({ key = "", ...call }) => {
        if (this.pausedFor === undefined) throw new Error("a part was sent outside the pause");
        const change = await cluster.send({ key, ...call });
        const { status, body } = JSON.parse(change?.reply ?? '{"status":500,"body":{}}');
        return { status, bodyText: JSON.stringify(body), outcome: "replied" };
      },
      incidents: {
        report: async (fact) => void this.incidents.set(fact.key, fact),
        close: async (key) => void this.incidents.delete(key),
      },
      log: {
        error: ({ error }: { readonly error?: unknown }) => {
          throw new Error(String(error));
        },
      } as RepairsParts["log"],
      applications: { deployed: [VERSION.hash], contracts: [contract] },
      currentVersion: () => VERSION,
      failedOf: () => this.#selected,
      checkAsker: async () => undefined,
      needsTwoPersons: () => false,
      pauseEffects: async () => () => undefined,
    };
  }
}
