/**
 * No password is stored. All passwords of a run begin with one random string, so a search for that string finds any of them,
 * whole or cut short. A second string is put into an article, to show that the same search finds what is stored.
 */
import { strict as assert } from "node:assert";
import { randomBytes } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { check } from "../cluster/harness.mjs";
import { redoubtJson } from "../cluster/place.mjs";
import { searchFolder } from "./search.mjs";

/** @typedef {import("../cluster/place.mjs").Place} Place */

const PASSWORD_START = `Zq${randomBytes(9).toString("hex")}`;
export const PLANTED = `Xj${randomBytes(9).toString("hex")}`;

/** With characters that JSON escapes. @param {string} label */
export const passwordFor = (label) => `${PASSWORD_START} "\\ü ${label}`;

/** @param {string} folder */
function assertNoPassword(folder) {
  const { found, files, bytes } = searchFolder(folder, [PASSWORD_START, PLANTED]);
  const [passwords, planted = []] = found;
  assert.deepEqual(passwords, []);
  assert.ok(
    planted.some((name) => name.includes("journal")),
    "the search finds an article's text in a journal",
  );
  return `${files} files, ${(bytes / 1e6).toFixed(0)} MB; an article's text is in ${planted.length}`;
}

/**
 * @param {Place} place
 * @param {import("./api.mjs").Api} api
 * @param {import("../cluster/harness.mjs").Need} used registers users and publishes articles
 */
export function checkBackup(place, api, used) {
  check("no password is in a backup", [used], async () => {
    // Requests that never reach the application may be logged too.
    const body = `{"user":{"password":${JSON.stringify(passwordFor("malformed"))},`;
    const headers = { "content-type": "application/json" };
    assert.equal((await fetch(`${api.url}/users/login`, { method: "POST", headers, body })).status, 422);
    assert.equal((await fetch(`${api.url}/login`, { method: "POST", headers, body })).status, 404);
    const folder = mkdtempSync(join(tmpdir(), "redoubt-conduit-backup-"));
    try {
      await redoubtJson(place, ["backup", join(folder, "conduit.backup")]);
      return assertNoPassword(folder);
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  });
}

/**
 * @param {Place} place
 * @param {import("../cluster/harness.mjs").Need[]} needs must stop the cluster, so that it has written everything
 */
export function checkDataFolder(place, needs) {
  check("no password is in the data folder", needs, async () => assertNoPassword(place.data));
}
