/** What lives outside the cluster, and is never restored: a card provider, and a copy that follows the change feed. */
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import type { Cluster } from "../harness/cluster.ts";
import { type Model, newestFactors, unitsOf } from "./model.ts";

/** Charges once for each idempotency key, and accepts any notice. */
export class Provider {
  /** The payment's reference, by key. */
  readonly charges = new Map<string, string>();
  /** Runs after a charge and before its response. */
  beforeResponse: (() => Promise<void>) | undefined;
  readonly #server = createServer(async (request, response) => {
    const body = await request.toArray().catch(() => undefined);
    const key = String(request.headers["idempotency-key"]);
    if (body && request.url === "/charges") {
      if (!this.charges.has(key)) this.charges.set(key, JSON.parse(Buffer.concat(body).toString()).reference);
      await this.beforeResponse?.();
    }
    response.end(JSON.stringify({ id: key }));
  });

  async listen(): Promise<string> {
    await once(this.#server.listen(0, "127.0.0.1"), "listening");
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  close(): void {
    this.#server.close().closeAllConnections();
  }
}

export class FeedCopy {
  /** In euros. */
  balances: Record<string, number> = {};
  #cursor = "";
  readonly #api: Cluster["api"];

  constructor({ api }: Cluster) {
    this.#api = api;
  }

  /** Begins anew, from an export. */
  async begin({ active }: Model): Promise<void> {
    const { data } = this.#api;
    const { id, cursor } = await data.export.mutate({ types: ["account"], format: "jsonl" });
    const { text } = await data.exportPage.query({ id, type: "account", after: "" });
    await data.endExport.mutate({ id });
    const rows = text.split("\n").flatMap((line) => (line ? [JSON.parse(line)] : []));
    this.balances = Object.fromEntries(rows.map((row) => [row.id, row.balance / unitsOf(active.factors)]));
    this.#cursor = cursor;
  }

  async follow(model: Model): Promise<void> {
    const { history } = this.#api;
    const { feed } = await history.openFeed.mutate({ types: ["account"], reason: "lifecycle test" });
    for (let isAtEnd = false; !isAtEnd;) {
      const page = await history.feed.query({ feed, cursor: this.#cursor });
      for (const { key, value, schemaVersion } of page.changes.flatMap(({ writes }) => writes)) {
        const units = unitsOf(newestFactors(model).slice(0, schemaVersion - 1));
        this.balances[key] = (value as { balance: number }).balance / units;
      }
      [this.#cursor, isAtEnd] = [page.cursor, page.isAtEnd];
    }
  }
}
