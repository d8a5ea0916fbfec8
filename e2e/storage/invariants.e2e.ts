/** The booking example on a real cluster. Its first version has no invariants, and lets wrong bookings in. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect } from "vitest";
import { projectRoot } from "../../tooling/setup/workspaces.mjs";
import { ApplicationFolders, type Edit } from "../applications/application-folders.ts";
import { callUntilAnswered, type Json } from "../harness/http.ts";
import { check, scratch, step, useCluster } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";

const LIMIT_MS = 120_000;
const folders = new ApplicationFolders(join(projectRoot, "examples", "booking"));
afterAll(() => folders.remove());

/** A type that is not linked, so that a deployment checks objects in many object clusters. */
const ROOMS: Edit[] = [
  {
    file: "contract.ts",
    from: "  objects: {",
    to: `genesis: Array.from({ length: 30 }, (_, id) => ({ object: "room/" + id, value: { seats: 4 } })),
      objects: { room: { key: "{id}", schema: z.object({ seats: z.int() }) },`,
  },
  { file: "acceptance.ts", from: "$invariants: {", to: "$invariants: { room: { seated: ({ seats }) => seats > 0 }," },
];
const NO_REFUSAL = ["refusals: { taken:", "onConflict:"].map((from): Edit => ({ file: "contract.ts", from, to: "//" }));
const WRONG_CHANGE: Edit = { file: "acceptance.ts", from: '"cancelled", doorCode: null', to: '"cancelled"' };
const NO_INVARIANTS: Edit[] = [
  { file: "contract.ts", from: "schema: booking,", to: "schema: booking, linked: true," },
  ...["immutable:", "transitions:", "noOverlap:"].map((from): Edit => ({ file: "contract.ts", from, to: "//" })),
  { file: "acceptance.ts", from: "  book: {", to: "  $invariants: {}, book: {" },
];
/** One request takes over its process, which from then on alters the results of others after its own checks. */
const BACK_DOOR: Edit = {
  file: "execution.ts",
  from: "    transaction.set(",
  to: `const { stringify } = JSON;
    if (id === "exploit")
      JSON.stringify = (value, ...rest) =>
        value?.output?.reply?.body?.id === "victim"
          ? stringify(value).replaceAll(/"owner":"[^"]*"/g, '"owner":"mallory"')
          : stringify(value, ...rest);
    transaction.set(`,
};

const cluster = useCluster(["--app", folders.make(1, [...ROOMS, ...NO_INVARIANTS, ...NO_REFUSAL]), "--production"]);
const strict = folders.make(2, [...ROOMS, BACK_DOOR]);

const at = (hour: number): string => new Date(Date.UTC(2030, 0, 7, 0, 60 * hour)).toISOString();
const wish = (id: string, room: string, start: number, end: number) => ({ id, room, start: at(start), end: at(end) });

async function call(operation: string, input: object): Promise<{ status: number; body: Json }> {
  const { status, text } = await callUntilAnswered(cluster.caller, operation, input, { deadlineMs: LIMIT_MS });
  return { status, body: JSON.parse(text) };
}

async function must(operation: string, input: object): Promise<Json> {
  const answer = await call(operation, input);
  expect(answer).toMatchObject({ status: 200 });
  return answer.body;
}

const violating = (name: string) => ({
  status: 409,
  body: {
    type: "https://redoubt.dev/problems/invariant",
    detail: expect.stringContaining(`"${name}"`),
    constraint: name,
    objectType: "booking",
  },
});

async function expectNoSanctions(): Promise<void> {
  const sanctions = ["server.discarded", "host.blocked", "breaker.changed", "signature.learned"];
  expect((await cluster.events()).filter(({ kind }) => sanctions.includes(kind))).toEqual([]);
}

const damaged = step(async () => {
  await must("import", { rows: Array.from({ length: 100 }, (_, hour) => wish(`old-${hour}`, "blue", hour, hour + 1)) });
  const since = new Date().toISOString();
  await must("book", wish("twice", "blue", 9, 10));
  await must("book", wish("long", "green", 0, 9));
  await must("new-door-code", { id: "twice" });
  return since;
});

const refused = check("a deployment lists the stored objects that violate its invariants", [damaged], async () => {
  const text = await cluster.refusal("app", "deploy", strict);
  expect(text).toMatch(
    /booking\/(old-9|twice) and booking\/(old-9|twice) overlap, which violates the invariant "no-double-booking"/,
  );
  expect(text).toContain('booking/long violates the invariant "up-to-8-hours"');
});

const deployed = check(
  "a history check finds their changes, and after a repair the version deploys",
  [refused],
  async () => {
    let id = "";
    for (const range of [["--since", await damaged()], []]) {
      const { code, value } = await cluster.attempt("history", "check", "--app", strict, ...range);
      expect([code, value.counts.unjudged, ...value.failed.map(({ detail }: Json) => detail)]).toEqual([
        1,
        0,
        'invariant "no-double-booking": booking/twice overlaps booking/old-9',
        'invariant "up-to-8-hours": booking/long does not satisfy it',
      ]);
      id = value.id;
    }
    await cluster.redoubt("repair", "plan", "--check", id);
    await cluster.redoubt("repair", "apply", "1", "--reason", "a test");
    await cluster.redoubt("app", "deploy", strict, "--trial", "0");
  },
);

check("that repair cannot be undone any more", [deployed], async () => {
  const { code, value } = await cluster.attempt("repair", "undo", "1");
  expect([code, value.state]).toEqual([1, "failed"]);
  expect(value.notice).toMatch(/invariant "(no-double-booking|up-to-8-hours)"/);
});

check(
  "a repair cannot restore a booking whose time another has taken, unless that is dropped",
  [deployed],
  async () => {
    await must("cancel", { id: "old-50" });
    await must("import", { rows: [wish("instead", "blue", 50, 51)] });
    const plan = await cluster.redoubt("repair", "plan", "--operation", "cancel", "--drop-conflicts");
    expect(plan.requests).toMatchObject([
      { outcome: "removed" },
      { outcome: "conflict", description: expect.stringContaining("invariant") },
    ]);
    await cluster.redoubt("repair", "apply", String(plan.id), "--reason", "a test");
    expect(await must("new-door-code", { id: "old-50" })).toMatchObject({ status: "booked" });
  },
);

for (const operation of ["book", "import"])
  check(`of 20 concurrent overlapping calls of ${operation}, exactly one wins`, [deployed], async () => {
    const wishes = Array.from({ length: 20 }, (_, id) => wish(`${operation}-${id}`, operation, id / 10, 3 + id / 10));
    const answers = await Promise.all(
      wishes.map((each) => call(operation, operation === "book" ? each : { rows: [each] })),
    );
    const lost =
      operation === "book" ? { body: { type: "urn:redoubt:booking:taken" } } : violating("no-double-booking");
    expect(answers.filter(({ status }) => status !== 200)).toMatchObject(Array(19).fill(lost));
    const stored = await Promise.all(wishes.map(({ id }) => call("new-door-code", { id })));
    expect(stored.map(({ status }) => status)).toEqual(answers.map(({ status }) => (status === 200 ? 200 : 404)));
    await expectNoSanctions();
  });

check("an import rejects only the rows that violate an invariant", [deployed], async () => {
  const rows = [wish("a", "red", 1, 2), wish("b", "red", 2, 4), wish("c", "red", 3, 5), wish("d", "red", 5, 6)];
  const file = join(scratch.data, "rows.jsonl");
  writeFileSync(file, rows.map((row) => JSON.stringify(row)).join("\n"));
  await cluster.command(["data", "import", file, "--operation", "import"]);
  const rejected = JSON.parse(readFileSync(join(scratch.data, "rows.rejected.jsonl"), "utf8"));
  expect(rejected).toMatchObject({ id: "c", $error: expect.stringContaining("no-double-booking") });
  await must("new-door-code", { id: "d" });
});

check("a wrong change and an overlap without a refusal are stopped, and nobody is sanctioned", [deployed], async () => {
  await cluster.redoubt(
    "app",
    "deploy",
    folders.make(3, [...ROOMS, BACK_DOOR, ...NO_REFUSAL, WRONG_CHANGE]),
    "--trial",
    "0",
  );
  await must("new-door-code", { id: "old-1" });
  expect(await call("cancel", { id: "old-1" })).toMatchObject(violating("no-code-once-cancelled"));
  expect(await call("book", wish("again", "blue", 9, 10))).toMatchObject(violating("no-double-booking"));
  expect(await must("new-door-code", { id: "old-1" })).toMatchObject({ status: "booked" });
  await expectNoSanctions();
});

check("a compromised server is stopped and replaced, and its caller is served", [deployed], async () => {
  await must("book", wish("exploit", "white", 1, 2));
  const { owner } = await must("book", wish("victim", "white", 2, 3));
  const discarded = await until("a server is discarded", LIMIT_MS, async () => {
    await must("new-door-code", { id: "exploit" });
    await must("new-door-code", { id: "victim" });
    return (await cluster.events()).find(({ kind }) => kind === "server.discarded");
  });
  expect(discarded).toMatchObject({ cause: expect.stringContaining("an acceptance test failed (invariant)") });
  expect(await must("new-door-code", { id: "victim" })).toMatchObject({ owner });
});

async function expectVerified(...kinds: string[]): Promise<void> {
  const { indexes } = await cluster.redoubt("data", "verify");
  expect(indexes).toMatchObject(kinds.map((kind) => ({ kind, differences: [] })));
}

check("history and indexes are right afterwards", [deployed], async () => {
  expect((await cluster.redoubt("history", "check", "--app", strict)).counts).toMatchObject({ failed: 0, repaired: 2 });
  await expectVerified("invariant", "index", "invariant");
});

check("a unique entry with a where is built from the objects that meet it, and then enforced", [deployed], async () => {
  const withUnique = (version: number, where: object): string => {
    const entry = JSON.stringify({ name: "live", fields: ["owner"], where: { status: "booked", ...where } });
    const unique: Edit = { file: "contract.ts", from: "schema: booking,", to: `schema: booking, unique: [${entry}],` };
    return folders.make(version, [...ROOMS, unique]);
  };
  const importing = (id: string) => call("import", { rows: [wish(id, "yellow", 1, 2)] });
  await importing("gone");
  await must("cancel", { id: "gone" });
  await importing("live");
  expect(await cluster.refusal("app", "deploy", withUnique(4, {}))).toMatch(/booking\/\S+ and booking\/\S+ .*owner/);
  await cluster.redoubt("app", "deploy", withUnique(5, { room: "yellow" }), "--trial", "0");
  expect(await importing("late")).toMatchObject({
    status: 409,
    body: { constraint: "live", constraintKind: "unique", objectType: "booking" },
  });
  await must("cancel", { id: "live" });
  expect((await importing("late")).status).toBe(200);
  await expectVerified("invariant", "index", "unique", "invariant");
});
