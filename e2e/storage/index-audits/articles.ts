/** A Conduit with some articles, and a replica whose pages of their indexes are wrong although their checksums are right. */
import { join } from "node:path";
import { DiskStore } from "@redoubt/cluster/bench";
import { expect } from "vitest";
import { registerVisitors, type Visitor } from "../../../tooling/test/conduit/visitors.mjs";
import { step, type useCluster } from "../../harness/suite.ts";
import { until } from "../../harness/wait.ts";

export const VICTIM = "state-replica-2";
export const LIMIT_MS = 90_000;
const ARTICLES = 45;
const PAGE_ROW = /^\d+x\d+\/\d+$/;

export function useArticles(cluster: ReturnType<typeof useCluster>) {
  const author = step(async () => {
    const [user] = (await registerVisitors(cluster.caller.url, "author", 1, 41)) as [Visitor];
    for (let number = 0; number < ARTICLES; number++) await user.publish(`Article ${number}`, "Listed");
    return user;
  });

  /** Checks the whole list and its count, and returns the steps that the request took. */
  async function list(): Promise<string[]> {
    const { status, json: body, headers } = await (await author()).settle("GET", "/api/articles?limit=100");
    const titles = Array.from({ length: ARTICLES }, (_, number) => `Article ${ARTICLES - 1 - number}`);
    expect([status, body.articles.map(({ title }: { title: string }) => title), body.articlesCount]).toEqual([
      200,
      titles,
      ARTICLES,
    ]);
    const { hops } = await cluster.api.requests.show.query({ requestId: String(headers["redoubt-request-id"]) });
    return hops.map(({ event }: { event: string }) => event);
  }

  /** Removes the first entry of every leaf. */
  async function damage(): Promise<void> {
    await author();
    const { node } = await cluster.server(({ name }) => name === VICTIM);
    await cluster.redoubt("server", "stop", VICTIM);
    const directory = join(cluster.data, "nodes", node ?? "", VICTIM, "journal", "store");
    const store = await DiskStore.open({ directory, memory: { commitBytes: 2 ** 22, bufferBytes: 2 ** 22 } });
    let leaves = 0;
    for await (const rows of store.scan(""))
      for (const [key, row] of rows) {
        const page = PAGE_ROW.test(key) ? JSON.parse(row.toString()) : undefined;
        if (!page || page.children) continue;
        store.set(key, Buffer.from(JSON.stringify({ entries: page.entries.slice(1) })));
        leaves++;
      }
    await store.commit(Promise.resolve(store.label as Uint8Array));
    await store.close();
    expect(leaves).toBeGreaterThan(1);
    await cluster.redoubt("server", "start", VICTIM);
    await cluster.complete(LIMIT_MS);
  }

  const eventsOf = async (kind: string) =>
    (await cluster.api.cluster.events.query({ limit: 500 })).events.filter((event) => event.kind === kind);

  /** Waits until the replica has reported more than `before` damaged indexes, and has repaired all. Returns their number. */
  const untilRepaired = (before: number): Promise<number> =>
    until("the indexes are repaired", LIMIT_MS, async () => {
      const states = (await eventsOf("storage.damage")).map((event) => {
        expect(event).toMatchObject({ server: VICTIM, index: expect.stringContaining("the index of ") });
        return "state" in event && event.state;
      });
      const found = states.filter((state) => state === "found").length;
      const isOpen = (await cluster.incidents()).some(
        ({ title, closedAt }) => title.includes("corrupt") && closedAt === null,
      );
      return found > before && states.length === 2 * found && !isOpen ? found : undefined;
    });

  async function expectNobodyBlamed(): Promise<void> {
    expect((await eventsOf("server.misbehaved")).filter((event) => "confirmed" in event && event.confirmed)).toEqual(
      [],
    );
    const { events } = await cluster.api.cluster.events.query({ limit: 500 });
    expect(events.filter(({ kind }) => /discarded|quarantine|isolat|convict/.test(kind))).toEqual([]);
  }

  return { author, list, damage, eventsOf, untilRepaired, expectNobodyBlamed };
}
