/** Pauses the load, fetches the cluster's state, and checks the history since the previous check. */
import type { Cluster } from "../harness/cluster.ts";
import { type Caller, callUntilAnswered } from "../harness/http.ts";
import { until } from "../harness/wait.ts";
import { type Balances, judge, type Operation, writesOf } from "./history.ts";

export type Version = { number: number; requestId: string; status: string };

const VERIFIED_LIMIT_MS = 30_000;
const AT_ONCE = 10;
const PAGE = 200;

export class Judgement {
  cluster: Cluster;
  caller: Caller;
  customers: number[];
  lost = 0;
  doubled = 0;
  serializable = true;
  operations = 0;
  problems: string[] = [];
  /** Newest verified version of the stretches before. */
  #heads: Map<number, number> = new Map();
  #initial: Map<number, Balances> = new Map();

  constructor(cluster: Cluster, caller: Caller, customers: number[]) {
    this.cluster = cluster;
    this.caller = caller;
    this.customers = customers;
  }

  /** Reads the state before the first request. */
  async open() {
    this.#initial = await this.#balances();
    for (const [customer, { versions }] of await this.#each((customer) => this.#page(customer))) {
      this.#heads.set(customer, versions.at(-1)?.number ?? 0);
    }
  }

  /** @param operations all that were answered since the last time */
  async add(operations: readonly Operation[]) {
    const expected: Map<number, number> = new Map();
    for (const operation of operations) {
      for (const customer of writesOf(operation)) expected.set(customer, (expected.get(customer) ?? 0) + 1);
    }
    const found = await this.#each((customer) => this.#newVersions(customer, expected.get(customer) ?? 0));
    const final = await this.#balances();
    const { lost, doubled, serializable, problems } = judge({
      operations,
      versions: new Map([...found].map(([customer, entries]) => [customer, entries.map(({ requestId }) => requestId)])),
      initial: this.#initial,
      final,
    });
    this.lost += lost;
    this.doubled += doubled;
    this.serializable &&= serializable;
    this.operations += operations.length;
    this.problems.push(...problems);
    this.#initial = final;
    for (const [customer, entries] of found) {
      const newest = entries.at(-1);
      if (newest !== undefined) this.#heads.set(customer, newest.number);
    }
  }

  /**
   * Labels are a moment behind the replies: looks until as many are verified as were acknowledged. Fewer in the end is for
   * the judgement to say, not an error here.
   */
  async #newVersions(customer: number, count: number) {
    const head = this.#heads.get(customer) ?? 0;
    let found: Version[] = [];
    await until(`${count} verified versions of account/${customer}`, VERIFIED_LIMIT_MS, async () => {
      found = await this.#versionsAfter(customer, head);
      return found.length >= count;
    }).catch((error) => process.stderr.write(`${error.message}: ${found.length} are\n`));
    return found;
  }

  /** @returns verified ones above the head, oldest first */
  async #versionsAfter(customer: number, head: number): Promise<Version[]> {
    const found: Version[] = [];
    let before: string | null | undefined;
    do {
      const page = await this.#page(customer, before ?? undefined);
      found.unshift(...page.versions.filter(({ number, status }) => number > head && status === "verified"));
      before = page.versions.some(({ number }) => number <= head) ? null : page.older;
    } while (before != null);
    return found;
  }

  /** @returns oldest first */
  #page(customer: number, before?: string): Promise<{ versions: Version[]; older: string | null }> {
    const input = { object: `account/${customer}`, limit: PAGE, ...(before === undefined ? {} : { before }) };
    return this.cluster.api.state.show.query(input);
  }

  #balances(): Promise<Map<number, Balances>> {
    return this.#each(async (customer) => {
      const { status, json, text } = await callUntilAnswered(this.caller, "balance", { customer });
      if (status !== 200) throw new Error(`balance of ${customer}: ${status} ${text}`);
      return { checking: json.checking, savings: json.savings };
    });
  }

  async #each<Value>(find: (customer: number) => Promise<Value>): Promise<Map<number, Value>> {
    const found = new Map();
    for (let from = 0; from < this.customers.length; from += AT_ONCE) {
      const some = this.customers.slice(from, from + AT_ONCE);
      const values = await Promise.all(some.map(find));
      for (const [index, customer] of some.entries()) found.set(customer, values[index]);
    }
    return found;
  }
}
