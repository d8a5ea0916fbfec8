import { Stage } from "@redoubt/protocol/stage";
import { expect, test } from "vitest";
import { Requests } from "./request-history.ts";

function cluster(...configuration: ConstructorParameters<typeof Stage>) {
  const stage = new Stage(...configuration);
  const searchLog = async (search: object) => {
    stage.message("configuration-manager-1", { kind: "readLog", query: "q", log: "L3", limit: 0, ...search });
    return stage.sentOf("logPage").at(-1)?.message;
  };
  const reviewed = [{ requestId: "abcdef".padEnd(64, "0") }];
  const quarantine = {
    getAll: async () => [],
    list: async ({ idPrefix = "" }) => ({ items: reviewed.filter(({ requestId }) => requestId.startsWith(idPrefix)) }),
  };
  const database = { answering: async (work: (store: object) => unknown) => work({ quarantine }) };
  let objects = 0;
  return {
    stage,
    requests: new Requests({ regulator: { searchLog }, database } as never, { horizon: undefined }, {} as never),
    /** All in one millisecond. */
    verify(count: number): string[] {
      const ids = Array.from({ length: count }, () => {
        const request = stage.dispatch("alice", { object: `o${objects++}` });
        stage.answerAll(request);
        return request.requestId;
      });
      stage.pass(1);
      return ids;
    },
  };
}

const ALL = { log: "all", limit: 4, internal: false } as const;

test.each([[[1, 1, 1, 1]], [[3, 3, 3]], [[1, 9, 1]], [[6]], [[2, 2, 2, 2]]])(
  "pages show each request once, and none is empty, with %j requests in each millisecond",
  async (counts) => {
    const { requests, verify } = cluster();
    const ids = counts.flatMap(verify);
    const shown: (string | null)[] = [];
    for (let to: number | null | undefined; to !== null;) {
      const page: Awaited<ReturnType<Requests["search"]>> = await requests.search({ ...ALL, to });
      expect(page.entries).not.toEqual([]);
      shown.push(...page.entries.map(({ requestId }) => requestId));
      to = page.olderThan;
    }
    expect(shown.toSorted()).toEqual(ids.toSorted());
  },
);

test("the digits that a list shows are found, however many requests have come since", async () => {
  const { requests, stage, verify } = cluster();
  const [oldest = ""] = verify(600);
  const { requestId: pending } = stage.dispatch("bob", { object: "b" });
  for (const id of [oldest, pending])
    for (const digits of [6, 12, 20]) expect(await requests.find(id.slice(0, digits))).toEqual({ requestId: id });
  expect(await requests.find("abcdef")).toEqual({ requestId: "abcdef".padEnd(64, "0") });
  await expect(requests.find(`${oldest.slice(0, 13)}${"0".repeat(20)}`)).rejects.toMatchObject({ code: "not-found" });
  await expect(requests.find("")).rejects.toThrow("Several");
});

test("a request that a rate limit has turned away is among the refused requests", async () => {
  const { requests, stage, verify } = cluster({
    loadPolicies: [{ scope: "caller", name: "alice", rate: { limit: 1, seconds: 30 } }],
  });
  verify(1);
  stage.admit("alice", { object: "b" });
  expect((await requests.search({ ...ALL, status: "4xx" })).entries).toMatchObject([
    { client: "alice", operation: "put", replyStatus: 429, summary: "Refused at admission: rate-limited" },
  ]);
  expect((await requests.search({ ...ALL, log: "L1" })).entries).toEqual([]);
});
