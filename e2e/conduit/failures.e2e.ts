/** Conduit with planted defects: who is sanctioned for a failed request, what it costs, and what administrators learn. */
import { join } from "node:path";
import { expect } from "vitest";
import { DEFECTS, writeConduitWith } from "../../tooling/test/conduit/defects.mjs";
import { registerVisitors, Visitor } from "../../tooling/test/conduit/visitors.mjs";
import { check, step, useCluster } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";

const LIMIT_MS = 60_000;
const ALL_DEFECTS = Object.keys(DEFECTS) as (keyof typeof DEFECTS)[];

const folderOf = (version: number): string => join(cluster.data, `application-${version}`);
const cluster = useCluster(async () => {
  writeConduitWith(folderOf(1), ALL_DEFECTS);
  return ["--app", folderOf(1), "--production"];
});
const { caller } = cluster;

const incidentsOf = async (title: RegExp) =>
  (await cluster.incidents()).filter((incident) => title.test(incident.title));
const discards = async (): Promise<number> => (await incidentsOf(/ was discarded/)).length;
const comment = (user: Visitor, slug: string, body: string) =>
  user.settle("POST", `/api/articles/${slug}/comments`, { comment: { body } });

const scene = step(async () => {
  const [author, ...readers] = (await registerVisitors(caller.url, "reader", 4, 30)) as [
    Visitor,
    Visitor,
    Visitor,
    Visitor,
  ];
  const slug = await author.publish("Gardens", "Ordinary");
  for (const reader of readers) {
    for (let count = 0; count < 20; count++) await reader.expect(200, "GET", "/api/tags");
    await reader.expect(200, "POST", `/api/articles/${slug}/favorite`);
    await reader.expect(200, "DELETE", `/api/articles/${slug}/favorite`);
  }
  return { author, readers, slug };
});

check("a tag of 65 emoji is listed like any other", async () => {
  const { author } = await scene();
  const tag = "🎉".repeat(65);
  await author.expect(201, "POST", "/api/articles", {
    article: { title: "t", description: "d", body: "b", tagList: [tag] },
  });
  expect((await new Visitor(caller.url, "", "127.32.0.1").expect(200, "GET", "/api/tags")).tags).toContain(tag);
});

const poisoned = check(
  "the readers of a poisoned article are not sanctioned, and one incident names it and its author",
  async () => {
    const { author, readers } = await scene();
    const slug = await author.publish("Offer", "Just for {{email}}");
    for (const reader of readers) {
      const { status, json: body, headers } = await reader.settle("POST", `/api/articles/${slug}/favorite`);
      expect([status, headers["redoubt-reference"]]).toEqual([403, undefined]);
      expect(body.errors.body[0]).toMatch(
        `a fault of the service, and nothing was changed. An administrator can find it by the ID ${headers["redoubt-request-id"]}.`,
      );
      await reader.expect(200, "GET", "/api/articles");
    }
    const [incident, ...others] = await until("the incident", LIMIT_MS, async () => {
      const found = await incidentsOf(/^favorite fails on stored data \(results-in\)/);
      return found[0]?.timeline.length === readers.length ? found : undefined;
    });
    const [, id] =
      /article\/(\w+) \(version 1, last written by user:(\w+) in request/.exec(incident?.timeline[0]?.text ?? "") ?? [];
    expect(slug, incident?.timeline[0]?.text).toContain(id?.slice(0, 12));
    expect([others, await cluster.redoubt("block"), await discards()]).toEqual([[], [], 1]);
    return incident?.timeline[0]?.text;
  },
);

check("stored data that makes a handler throw is named too", async () => {
  const { author, readers } = await scene();
  const slug = await author.publish("Untitled", "");
  expect((await readers[0].settle("DELETE", `/api/articles/${slug}/favorite`)).status).toBe(500);
  const incident = await until(
    "the incident",
    LIMIT_MS,
    async () => (await incidentsOf(/^unfavorite fails on stored data/))[0],
  );
  expect(incident.timeline[0]?.text).toContain(`article/${slug.slice(-12)}`);
});

check("eight fresh accounts that fail at once cost at most one server, and a bystander is served", async () => {
  const { readers } = await scene();
  const [before, fresh] = [await discards(), await registerVisitors(caller.url, "fresh", 8, 31)];
  let isOver = false;
  const failing = Promise.all(fresh.map((user) => user.send("PUT", "/api/user", { user: { bio: "{{email}}" } })));
  void failing.then(() => {
    isOver = true;
  });
  while (!isOver) expect((await readers[1].send("GET", "/api/articles")).status).toBe(200);
  expect((await failing).filter(({ status }) => status < 400)).toEqual([]);
  await until("an empty pending log", LIMIT_MS, async () => (await cluster.status()).logs.L3 === 0);
  // None is lost if the failures above have made the regulator sample this operation.
  expect((await discards()) - before).toBeLessThanOrEqual(1);
});

const paused = check("a user's own failing inputs slow and then pause that one operation", [poisoned], async () => {
  const { readers, slug } = await scene();
  const [user] = readers;
  const first = await comment(user, slug, "Hello {{email}}");
  expect([first.status, first.json.errors.body[0]]).toEqual([403, expect.stringMatching(/slower, until 20\d\d-/)]);
  expect((await comment(user, slug, "Hello")).status).toBe(200);
  for (const body of ["{{id}}", "Dear {{username}}"]) expect((await comment(user, slug, body)).status).toBe(403);
  const { status, json: body, headers } = await comment(user, slug, "Hello again");
  expect([status, body.errors.body[0]]).toEqual([
    403,
    expect.stringMatching(/^This operation is paused for you until 20/),
  ]);
  const shown = await until("the reference", LIMIT_MS, () =>
    cluster.redoubt("quarantine", "show", String(headers["redoubt-reference"])),
  );
  expect(shown).toMatchObject({
    operation: "add-comment",
    conclusion: { proof: expect.arrayContaining([expect.stringContaining("Its input is the cause")]) },
  });
  expect([(await user.logIn()).status, (await user.send("GET", "/api/articles")).status]).toEqual([200, 200]);
  expect(await cluster.redoubt("block")).toMatchObject([{ client: expect.stringMatching(/^user:\w+@add-comment$/) }]);
});

check("a corrected version lifts the pause and closes the incidents", [paused], async () => {
  const { readers, slug } = await scene();
  writeConduitWith(folderOf(2), [], 2);
  await cluster.redoubt("app", "deploy", folderOf(2));
  await until("the end of the pause", LIMIT_MS, async () => (await cluster.api.blocks.list.query()).length === 0);
  expect((await comment(readers[0], slug, "Hello {{email}}")).json.comment.body).toBe("Hello {{email}}");
  const open = async () => (await incidentsOf(/ fails on stored data/)).filter(({ closedAt }) => closedAt === null);
  await expect.poll(open, { timeout: 5_000 }).toEqual([]);
});
