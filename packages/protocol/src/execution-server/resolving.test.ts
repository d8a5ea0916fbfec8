import { ok } from "@redoubt/shared";
import { expect, it } from "vitest";
import type { ApplicationPort } from "../application-port.ts";
import { digestOf, MEMBERS, order, toyApplication } from "../testing/toy.test-support.ts";
import { Server } from "./server.test-support.ts";

/** A request reads `row/{to}` and `seen/{amount}`, creates `new/{amount}`, and writes a count for the row. */
const linked: ApplicationPort = {
  ...toyApplication,
  clusterOf: () => 1,
  evaluateAccess: () => ok([{ object: "", mode: "write", prefix: "index" }]),
  data: {
    resolve(_ticket, input, read, readNew) {
      const { to, amount } = JSON.parse(input) as { to: number; amount: number };
      if (read(`new/${amount}`) === undefined) readNew?.(`new/${amount}`);
      const objects = [`row/${to}`, `seen/${amount}`, `new/${amount}`];
      return { kind: "resolved", access: objects.map((object) => ({ object, mode: "write" })) };
    },
    repair: () => expect.unreachable(),
    deriveIndexWrites(writes) {
      const object = `count/${writes[0]?.object}`;
      return { kind: "derived", reads: [object], writes: [{ object, value: "1" }] };
    },
  },
};

const request = (to: number, amount: number, attempt = 1) => order({ to, amount }, { operation: "deposit", attempt });

const fetched = (server: Server): string[] =>
  server.sent("state-replica", "fetch").flatMap(({ to, message }) => (to === MEMBERS[0] ? message.objects : []));

it("fetches a request's new objects only from its second attempt on", () => {
  const server = new Server(linked);
  server.dispatch(request(1, 1), request(2, 2, 2));
  expect(fetched(server)).toEqual(["row/1", "seen/1", "row/2", "seen/2", "new/2"]);
});

/** Leaves the write of row/1 in an open batch, while that of row/2 waits for its count. */
function withOpenBatch(): Server {
  const server = new Server(linked);
  server.dispatch(request(1, 1), request(2, 2));
  server.answerFetches();
  const [first, second] = server.executions().map(({ execution }) => execution);
  server.finish(first as string, { "row/1": 5 }, ["seen/1", "row/1"]);
  server.answerFetches();
  server.finish(second as string, { "row/2": 5 });
  return server;
}

it("keeps a batch open for a request that is fetching, and lists reads in the order of the writes", () => {
  const server = withOpenBatch();
  expect(server.batches()).toEqual([]);
  server.answerFetches();
  expect(server.batches().map(({ length }) => length)).toEqual([2]);
  expect(server.changes()[0]?.reads.map(({ object }) => object)).toEqual(["row/1", "count/row/1", "seen/1"]);
});

it("does not let a batch wait long for a fetch", () => {
  const server = withOpenBatch();
  server.wait(15);
  expect(server.changes()).toHaveLength(1);
});

it("sends the open batch ahead of a fetch whose scope rests on it", () => {
  const server = withOpenBatch();
  const kinds = (to: number) =>
    server
      .dispatch(request(to, to + 10))
      .flatMap((each) => (each.kind === "send" && each.to === MEMBERS[0] ? each.message.kind : []));
  expect(kinds(3)).toEqual(["fetch"]);
  expect(kinds(1)).toEqual(["change", "evidence", "fetch"]);
});

it("fetches upcoming index pages together with a missing one, and does not list them as reads", () => {
  const deriveIndexWrites = () => ({ kind: "derived", reads: ["page/1"], writes: [], upcoming: ["page/2"] });
  const server = new Server({ ...linked, data: { ...linked.data, deriveIndexWrites } } as ApplicationPort);
  server.dispatch(request(1, 1));
  server.answerFetches();
  server.finish(server.executions()[0]?.execution as string, { "row/1": 5 });
  expect(fetched(server).slice(-2)).toEqual(["page/1", "page/2"]);
  server.answerFetches();
  expect(server.changes()[0]?.reads.map(({ object }) => object)).toEqual(["row/1", "page/1"]);
});

it.each([
  { what: "its own earlier object leaves the duplicate to the members", amount: 1, changes: 2, failures: 0 },
  { what: "anything else is reported", amount: 2, changes: 1, failures: 1 },
])("a handler that throws on $what", ({ amount, changes, failures }) => {
  const server = new Server(linked);
  server.dispatch(request(1, 1));
  server.answerFetches();
  server.finish(server.executions()[0]?.execution as string, { "new/1": 5 });
  server.answerFetches();
  server.dispatch(request(2, amount));
  server.answerFetches();
  const execution = server.last();
  server.step({
    now: server.now,
    wall: 0,
    kind: "failed",
    execution,
    reason: "thrown",
    detail: "it already exists",
    alsoInside: [],
  });
  server.wait(15);
  expect([server.changes().length, server.failures().length]).toEqual([changes, failures]);
});

/** A request with the amount 0 creates `post/id{to}` and its slug. Any other creates `like/{amount}/id{to}`. */
const posts: ApplicationPort = {
  ...linked,
  data: {
    resolve(_ticket, input, read, readNew) {
      const { to, amount } = JSON.parse(input) as { to: number; amount: number };
      const object = amount === 0 ? `post/id${to}` : `like/${amount}/id${to}`;
      if (amount === 0 && read(object) === undefined) readNew?.(object);
      return { kind: "resolved", access: [{ object, mode: "write" }] };
    },
    newNames(_ticket, _input, [write]) {
      const [type, id = ""] = write?.object.split("/") ?? [];
      return type === "post" ? { id, holders: [`slug/of-${id}`] } : undefined;
    },
    repair: () => expect.unreachable(),
    deriveIndexWrites: ([write]) => ({
      kind: "derived",
      reads: write?.object.startsWith("post/") ? [write.object.replace("post/", "slug/of-")] : [],
      writes: [],
    }),
  },
};

/** Runs a request whose batch is then acknowledged, and returns what it fetched. */
function complete(server: Server, post: number, user: number, options = {}): string[] {
  server.effects = [];
  server.dispatch(order({ to: post, amount: user }, { operation: "deposit", ...options }));
  const objects = fetched(server);
  server.answerFetches();
  server.finish(server.last(), { [user === 0 ? `post/id${post}` : `like/${user}/id${post}`]: 1 });
  objects.push(...fetched(server));
  server.answerFetches();
  const digests = server.batches().map(digestOf);
  expect(digests).toHaveLength(1);
  for (const member of MEMBERS) server.receive(member, { kind: "acknowledged", digests });
  return objects;
}

it("fetches neither the slug of a new post nor its likes, unless an earlier attempt may have shown its ID", () => {
  const server = new Server(posts);
  expect([complete(server, 1, 0), complete(server, 1, 7)]).toEqual([[], []]);
  expect(complete(server, 2, 0, { attempt: 2 })).toEqual(["post/id2", "slug/of-id2"]);
  expect(complete(server, 2, 7)).toEqual(["like/7/id2"]);
});

it("fetches a like of a new post once it was evicted, and all of them in a later epoch", () => {
  const server = new Server(posts, { cacheBytes: 2_000 });
  for (let user = 0; user < 20; user++) expect(complete(server, 1, user)).toEqual([]);
  expect(complete(server, 1, 1, { key: "again" })).toEqual(["like/1/id1"]);
  expect(complete(server, 1, 20, { epoch: 99 })).toEqual(["like/20/id1"]);
});
