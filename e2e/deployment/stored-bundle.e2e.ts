/**
 * A service that an earlier release deployed gets this installation's checks from the upgrade alone. That release is killed under
 * load, so this one also has to test batches that it wrote. E2E_RELEASE names a release that has queries.
 */
import { join } from "node:path";
import { expect } from "vitest";
import { hasPolicies, type Release, writeNotes } from "../../apps/cluster/fixtures/bundles/notes.test-support.ts";
import { callUntilAnswered, type Json } from "../harness/http.ts";
import { builtRelease } from "../harness/release.ts";
import { check, scratch, step, useStoppedCluster } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";

const RELEASE = (process.env.E2E_RELEASE ?? "eaa15223") as Release;
const WRITERS = 8;
const WRITES_BEFORE = 100;
const LIMIT_MS = 300_000;

const cluster = useStoppedCluster("notes");
const run = (operation: string, input: object) =>
  callUntilAnswered(cluster.caller, operation, input, { deadlineMs: LIMIT_MS });
const noteOf = (id: string) => ({ text: id.padEnd(100, "."), owner: "bob", due: null, tags: {} });
const current = async (): Promise<string> => (await cluster.redoubt("app", "versions")).current;

async function anonymousStatus(id: string): Promise<number> {
  const headers = { "content-type": "application/json" };
  const options = { method: "POST", headers, body: JSON.stringify({ id }) };
  return (await fetch(`${cluster.caller.url}/v1/operations/ticket`, options)).status;
}

const upgraded = step(async () => {
  const old = cluster.with({ checkout: await builtRelease(RELEASE) });
  await old.start(["--app", writeNotes(join(scratch.data, "first"), RELEASE)]);
  const hash = (await old.redoubt("app", "versions")).current;
  const leaked = hasPolicies(RELEASE) ? await anonymousStatus("unassigned") : undefined;
  const written: string[] = [];
  let isWriting = true;
  const writers = Array.from({ length: WRITERS }, async (_, writer) => {
    for (let count = 0; isWriting; count++) {
      const id = `w${writer}n${count}`;
      const { status, text } = await run("put", { id, note: noteOf(id) });
      expect(status, text).toBe(200);
      written.push(id);
    }
  });
  await until("the load is answered", LIMIT_MS, () => written.length >= WRITES_BEFORE);
  await cluster.cutPower();
  isWriting = false;
  await Promise.all([cluster.start(), ...writers]);
  return { hash, leaked, written };
});

const kept = check("the same bundle serves, and no write is lost or held against its sender", async () => {
  const { hash, written } = await upgraded();
  expect(await current()).toBe(hash);
  for (const id of written) expect((await run("get", { id })).json).toEqual(noteOf(id));
  expect(await cluster.redoubt("quarantine", "list")).toEqual([]);
  await cluster.redoubt("data", "verify");
  return `${written.length} writes`;
});

if (hasPolicies(RELEASE))
  check("an anonymous caller cannot read a ticket that has no owner", async () => {
    const { leaked } = await upgraded();
    expect([leaked, await anonymousStatus("unassigned"), await anonymousStatus("public")]).toEqual([200, 404, 200]);
  });

check("its history is checked, and a rollback to it keeps a newer field", [kept], async () => {
  const { hash, written } = await upgraded();
  const { counts } = await cluster.redoubt("history", "check");
  expect(counts).toMatchObject({ failed: 0, unjudged: 0 });
  expect(counts.passed).toBeGreaterThanOrEqual(written.length);
  const deploy = (version: number) => {
    const fields = "colour: z.string().optional(),";
    const folder = writeNotes(join(scratch.data, `version-${version}`), RELEASE, { version, fields });
    return cluster.redoubt("app", "deploy", folder, "--trial", "0");
  };
  await deploy(2);
  await run("put", { id: "n1", note: { ...noteOf("second"), colour: "red" } });
  const { consents } = (await cluster.redoubt("app", "versions")).rollback;
  await cluster.redoubt("app", "rollback", ...consents.flatMap(({ accept }: Json) => ["--accept", accept]));
  const { versions } = await cluster.redoubt("app", "versions");
  const serving = await current();
  expect(versions.find((each: Json) => each.hash === serving).version).toBe(1);
  // The first of these releases counts the groups of every index, so a derived bundle serves its rebuilt ones.
  if (RELEASE !== "ff5652bd") expect(serving).toBe(hash);
  expect((await run("put", { id: "n1", note: noteOf("first") })).status).toBe(200);
  await deploy(3);
  expect((await run("get", { id: "n1" })).json).toEqual({ ...noteOf("first"), colour: "red" });
});
