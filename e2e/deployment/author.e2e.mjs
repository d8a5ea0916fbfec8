/** What an application's author and clients see when it exceeds a limit or throws, first in production and then under `redoubt dev`. */
import { strict as assert } from "node:assert";
import { spawn } from "node:child_process";
import { cpSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ask } from "../torture/administration.mjs";
import { stop } from "../cluster/cluster.mjs";
import { check, checkFirstStart, checkShutdown, useCluster } from "../cluster/harness.mjs";
import { callUntilAnswered } from "../cluster/http.mjs";
import { projectRoot, until } from "../cluster/place.mjs";

/** @typedef {import("../cluster/place.mjs").Place} Place */
/** @typedef {(book: string, text: string) => ReturnType<typeof callUntilAnswered>} Sign */

const APPLICATION = join(projectRoot, "e2e/applications/guestbook");
const LIMIT_MS = 90_000;
const LONG = "x".repeat(100_000);

/** @param {Place} place */
const incidentsOf = async (place) => JSON.stringify(await ask(place, "incidents.list", { limit: 50 }));

/** @param {Place} place @param {Sign} sign */
function checkProduction(place, sign) {
  const nearLimit = check("an object close to its limit opens an incident", async () => {
    for (const count of [1, 2]) assert.equal((await sign("large", LONG)).json, count);
    const warning = "sign: book/large has 200007 bytes";
    await until("the incident", LIMIT_MS, async () => (await incidentsOf(place)).includes(warning) || undefined);
  });
  check("an object over the limit gets 422, and no server is discarded", [nearLimit], async () => {
    for (let time = 0; time < 2; time++) {
      const { status, json, text } = await sign("large", LONG);
      assert.deepEqual(
        [status, json.detail],
        [422, "An object would be larger than 262144 bytes. Nothing was changed."],
        text,
      );
    }
    assert.equal((await sign("large", "short")).json, 3);
    assert.doesNotMatch(await incidentsOf(place), /server-discarded/);
  });
  check("a thrown error gets 500 without its text, and the client is still served", async () => {
    const { status, json, text } = await sign("missing", "hello");
    assert.deepEqual([status, json.detail], [500, "Nothing was changed. The request is kept for review."], text);
    assert.equal((await sign("small", "hello")).json, 1);
    assert.deepEqual(await ask(place, "hosts.list", {}), []);
    assert.deepEqual(await ask(place, "signatures.list", {}), []);
    await until("the error in the quarantine", LIMIT_MS, async () => {
      const kept = JSON.stringify(await ask(place, "quarantine.item", { requestId: json.requestId }));
      return /TypeError: .*execution\.ts:7:/.test(kept) || undefined;
    });
  });
}

/** @param {Place} place @param {Sign} sign */
async function editUnderDev(place, sign) {
  // `redoubt dev` starts the cluster itself.
  await stop(place);
  const folder = mkdtempSync(join(tmpdir(), "redoubt-author-"));
  cpSync(APPLICATION, folder, { recursive: true });
  const program = join(projectRoot, "apps/cli/bin/redoubt.mjs");
  const dev = spawn(process.execPath, [program, "dev", folder, "--data", place.data], {
    stdio: ["ignore", "ignore", "pipe"],
  });
  let printed = "";
  dev.stderr.setEncoding("utf8").on("data", (chunk) => {
    printed += chunk;
  });
  /** @param {string} text */
  const prints = (text) => until(text, LIMIT_MS, async () => assert.ok(printed.includes(text), printed) ?? true);
  const file = join(folder, "execution.ts");
  const source = readFileSync(file, "utf8");
  try {
    await prints("change deployed (version 2)");
    for (const version of [3, 4]) {
      writeFileSync(
        `${file}~`,
        source.replace("entries.push", `console.log("version ${version}", { book }); entries.push`),
      );
      renameSync(`${file}~`, file);
      await prints(`change deployed (version ${version})`);
      assert.equal((await sign("small", "again")).status, 200);
      await prints(`[sign] version ${version} { book: 'small' }`);
    }
    assert.equal((await sign("missing", "again")).status, 500);
    await prints(
      "[sign] failed: TypeError: Cannot read properties of null (reading 'push')\n[sign]   at sign (execution.ts:7:",
    );
  } finally {
    // SIGINT would stop the cluster, which the last check does.
    dev.kill("SIGKILL");
    rmSync(folder, { recursive: true });
  }
}

const cluster = useCluster(["--app", APPLICATION, "--production"]);
const { place, caller } = cluster;

checkFirstStart(cluster);
/** @type {Sign} */
const sign = (book, text) => callUntilAnswered(caller, "sign", { book, text }, { deadlineMs: LIMIT_MS });
checkProduction(place, sign);
check("redoubt dev reloads on each atomic save and prints what handlers log and throw", () =>
  editUnderDev(place, sign),
);
checkShutdown(cluster);
