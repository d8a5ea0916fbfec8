/**
 * Accounts in etcd, accessed through its JSON gateway. A balance is cached with the revision that wrote it, so a
 * transfer takes one round trip. On a conflict, the same response returns the current values and the transfer is
 * retried.
 */
import { Agent, request } from "node:http";
import type { Balance } from "./bank.ts";

interface Known {
  readonly balance: Balance;
  readonly revision: string;
}

interface KeyValue {
  readonly value: string;
  readonly mod_revision: string;
}

interface Status {
  readonly header: { readonly member_id: string };
  readonly leader?: string;
}

interface Answer {
  readonly header: { readonly revision: string };
  readonly succeeded?: boolean;
  readonly responses?: readonly { readonly response_range?: { readonly kvs?: readonly KeyValue[] } }[];
}

/** As many as etcd takes in one transaction by default. */
const WRITES_MAX = 128;

const encoded = (text: string): string => Buffer.from(text).toString("base64");
const accountKey = (customer: number): string => encoded(`account/${customer}`);
const put = (key: string, value: unknown) => ({ requestPut: { key, value: encoded(JSON.stringify(value)) } });
const range = (key: string) => ({ requestRange: { key } });
const storedIn = ({ value }: KeyValue) => JSON.parse(Buffer.from(value, "base64").toString());

export class EtcdBank {
  readonly #agent = new Agent({ keepAlive: true });
  readonly #known = new Map<number, Known>();
  /** Transfers of one account follow each other: side by side all but one would have to try again. */
  readonly #tails = new Map<number, Promise<unknown>>();
  readonly #url: string;

  private constructor(url: string) {
    this.#url = url;
  }

  /** @throws while there is no leader */
  static async atLeader(urls: readonly string[]): Promise<EtcdBank> {
    for (const url of urls) {
      const bank = new EtcdBank(url);
      const { leader, header } = await bank.#ask<Status>("/v3/maintenance/status", {});
      if (leader !== undefined && leader === header.member_id) return bank;
    }
    throw new Error("no leader yet");
  }

  async open(balances: ReadonlyMap<number, Balance>): Promise<void> {
    const accounts = [...balances];
    for (let start = 0; start < accounts.length; start += WRITES_MAX) {
      const some = accounts.slice(start, start + WRITES_MAX);
      const success = some.map(([customer, balance]) => put(accountKey(customer), balance));
      const { header } = await this.#transact({ success });
      for (const [customer, balance] of some) this.#known.set(customer, { balance, revision: header.revision });
    }
  }

  async balance(customer: number): Promise<Balance> {
    const { responses } = await this.#transact({ success: [range(accountKey(customer))] });
    return this.#learn(customer, responses?.[0]?.response_range?.kvs?.[0]).balance;
  }

  /** Answers what is left on the first account. */
  transfer(key: string, from: number, to: number, amount: number): Promise<number> {
    const before = [this.#tails.get(from), this.#tails.get(to)];
    const done = Promise.all(before).then(() => this.#transfer(encoded(`request/${key}`), from, to, amount));
    const tail = done.catch(() => undefined);
    this.#tails.set(from, tail).set(to, tail);
    return done;
  }

  async #transfer(key: string, from: number, to: number, amount: number): Promise<number> {
    for (;;) {
      const [source, target] = [this.#at(from), this.#at(to)];
      const checking = source.balance.checking - amount;
      if (checking < 0) throw new Error(`account ${from} has too little`);
      const left = { ...source.balance, checking };
      const grown = { ...target.balance, checking: target.balance.checking + amount };
      const [sourceKey, targetKey] = [accountKey(from), accountKey(to)];
      const { succeeded, header, responses } = await this.#transact({
        compare: [
          { key, target: "CREATE", createRevision: "0" },
          { key: sourceKey, target: "MOD", modRevision: source.revision },
          { key: targetKey, target: "MOD", modRevision: target.revision },
        ],
        success: [put(key, checking), put(sourceKey, left), put(targetKey, grown)],
        failure: [range(key), range(sourceKey), range(targetKey)],
      });
      if (succeeded) {
        this.#known.set(from, { balance: left, revision: header.revision });
        this.#known.set(to, { balance: grown, revision: header.revision });
        return checking;
      }
      const [answered, ...accounts] = responses?.map(({ response_range: found }) => found?.kvs?.[0]) ?? [];
      if (answered !== undefined) return storedIn(answered);
      this.#learn(from, accounts[0]);
      this.#learn(to, accounts[1]);
    }
  }

  #at(customer: number): Known {
    const known = this.#known.get(customer);
    if (known === undefined) throw new Error(`no account ${customer}`);
    return known;
  }

  #learn(customer: number, found: KeyValue | undefined): Known {
    if (found === undefined) throw new Error(`no account ${customer}`);
    const known = { balance: storedIn(found), revision: found.mod_revision };
    this.#known.set(customer, known);
    return known;
  }

  #transact(transaction: object): Promise<Answer> {
    return this.#ask("/v3/kv/txn", transaction);
  }

  #ask<Answered>(path: string, body: object): Promise<Answered> {
    const text = JSON.stringify(body);
    const headers = { "content-type": "application/json", "content-length": Buffer.byteLength(text) };
    return new Promise((resolve, reject) => {
      const asked = request(`${this.#url}${path}`, { method: "POST", agent: this.#agent, headers }, (response) => {
        let answer = "";
        response.setEncoding("utf8");
        response.on("data", (chunk: string) => {
          answer += chunk;
        });
        response.on("error", reject);
        response.on("end", () => {
          if (response.statusCode === 200) resolve(JSON.parse(answer) as Answered);
          else reject(new Error(`etcd answers ${response.statusCode}: ${answer.slice(0, 200)}`));
        });
      });
      asked.on("error", reject);
      asked.end(text);
    });
  }
}
