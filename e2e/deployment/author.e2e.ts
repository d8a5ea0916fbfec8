/** What an application's author and clients see when it exceeds a limit or throws, first in production and then under `redoubt dev`. */
import { strict as assert } from "node:assert";
import { cpSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect } from "vitest";
import { projectRoot } from "../../tooling/setup/workspaces.mjs";
import { call, callUntilAnswered } from "../harness/http.ts";
import type { LocalCluster } from "../harness/local-cluster.ts";
import { check, checkShutdown, useCluster, useStoppedCluster } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";

type Sign = (book: string, text: string) => ReturnType<typeof callUntilAnswered>;

const APPLICATION = join(projectRoot, "e2e/applications/guestbook");
const LIMIT_MS = 90_000;
const LONG = "x".repeat(100_000);

const incidentsOf = async (cluster: LocalCluster) =>
  JSON.stringify(await cluster.api.incidents.list.query({ limit: 50 }));

function checkProduction(cluster: LocalCluster, sign: Sign) {
  const nearLimit = check("an object close to its limit opens an incident", async () => {
    for (const count of [1, 2]) expect((await sign("large", LONG)).json).toBe(count);
    const warning = "sign: book/large has 200007 bytes";
    await until("the incident", LIMIT_MS, async () => (await incidentsOf(cluster)).includes(warning));
  });
  check("an object over the limit gets 422, and no server is discarded", [nearLimit], async () => {
    for (let time = 0; time < 2; time++) {
      const { status, json, text } = await sign("large", LONG);
      expect([status, json.detail], text).toStrictEqual([
        422,
        "An object would be larger than 262144 bytes. Nothing was changed.",
      ]);
    }
    expect((await sign("large", "short")).json).toBe(3);
    expect(await incidentsOf(cluster)).not.toMatch(/server-discarded/);
  });
  check("a thrown error gets 500 without its text, and the client is still served", async () => {
    const { status, json, text } = await sign("missing", "hello");
    expect([status, json.detail], text).toStrictEqual([500, "Nothing was changed. The request is kept for review."]);
    expect((await sign("small", "hello")).json).toBe(1);
    expect(await cluster.api.blocks.list.query()).toStrictEqual([]);
    expect(await cluster.api.signatures.list.query()).toStrictEqual([]);
    await until("the error in the quarantine", LIMIT_MS, async () => {
      const kept = JSON.stringify(await cluster.api.quarantine.item.query({ requestId: json.requestId }));
      return /TypeError: .*execution\.ts:7:/.test(kept);
    });
  });
}

async function editUnderDev(cluster: LocalCluster, sign: Sign) {
  const folder = mkdtempSync(join(tmpdir(), "redoubt-author-"));
  cpSync(APPLICATION, folder, { recursive: true });
  const dev = cluster.spawn(["dev", folder, "--port-base", String(cluster.portBase)]);
  const prints = (text: string) =>
    until(text, LIMIT_MS, () => assert.ok(dev.output.stderr.includes(text), dev.output.stderr) ?? true);
  const file = join(folder, "execution.ts");
  const source = readFileSync(file, "utf8");
  try {
    await prints("watching ");
    Object.assign(cluster.caller, { url: `http://127.0.0.1:${cluster.portBase}`, key: cluster.secret("client-key") });
    for (const version of [2, 3]) {
      writeFileSync(
        `${file}~`,
        source.replace("entries.push", `console.log("version ${version}", { book }); entries.push`),
      );
      renameSync(`${file}~`, file);
      await prints(`change deployed (version ${version})`);
      expect((await sign("small", "again")).status).toBe(200);
      await prints(`[sign] version ${version} { book: 'small' }`);
    }
    expect((await sign("missing", "again")).status).toBe(500);
    await prints(
      "[sign] failed: TypeError: Cannot read properties of null (reading 'push')\n[sign]   at sign (execution.ts:7:",
    );
    writeFileSync(`${file}~`, source.replace("push(text)", "push(text.toUpperCase())"));
    renameSync(`${file}~`, file);
    await prints("change deployed (version 4)");
    // The request stays withheld, so only an unknown outcome is retried.
    const { status, json } = await until("the response", LIMIT_MS, async () => {
      const reply = await call(cluster.caller, "sign", { book: "small", text: "quiet" }, "quiet");
      return reply.status === 504 ? undefined : reply;
    });
    expect([status, json.type]).toEqual([500, expect.stringMatching(/\/application-fault$/)]);
    await prints('of book/small: expected "quiet", actual "QUIET"');
  } finally {
    // SIGINT would stop the cluster, which the last check does.
    dev.signal("SIGKILL");
    rmSync(folder, { recursive: true });
  }
}

function signIn({ caller }: LocalCluster): Sign {
  return (book, text) => callUntilAnswered(caller, "sign", { book, text }, { deadlineMs: LIMIT_MS });
}

describe("in production", () => {
  const cluster = useCluster(["--app", APPLICATION, "--production"], "production");
  checkProduction(cluster, signIn(cluster));
});

describe("in development", () => {
  const cluster = useStoppedCluster("development");
  check("redoubt dev reloads on each atomic save and prints what handlers log, throw and get wrong", () =>
    editUnderDev(cluster, signIn(cluster)),
  );
  checkShutdown(cluster);
});
