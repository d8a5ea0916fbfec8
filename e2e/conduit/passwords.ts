/**
 * No password is stored. All passwords of a run begin with one random string, so a search for that string finds any of them,
 * whole or cut short. A second string is put into an article, to show that the same search finds what is stored.
 */
import { strict as assert } from "node:assert";
import { randomBytes } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "vitest";
import type { LocalCluster } from "../harness/local-cluster.ts";
import { check, type Need } from "../harness/suite.ts";
import type { Api } from "./api.ts";
import { searchFolder } from "./search.ts";

const PASSWORD_START = `Zq${randomBytes(9).toString("hex")}`;
export const PLANTED = `Xj${randomBytes(9).toString("hex")}`;

/** With characters that JSON escapes. */
export const passwordFor = (label: string) => `${PASSWORD_START} "\\ü ${label}`;

function assertNoPassword(folder: string) {
  const { found, files, bytes } = searchFolder(folder, [PASSWORD_START, PLANTED]);
  const [passwords, planted = []] = found;
  expect(passwords).toStrictEqual([]);
  assert.ok(
    planted.some((name) => name.includes("journal")),
    "the search finds an article's text in a journal",
  );
  return `${files} files, ${(bytes / 1e6).toFixed(0)} MB; an article's text is in ${planted.length}`;
}

/** @param used registers users and publishes articles */
export function checkBackup(cluster: LocalCluster, api: Api, used: Need) {
  check("no password is in a backup", [used], async () => {
    // Requests that never reach the application may be logged too.
    const body = `{"user":{"password":${JSON.stringify(passwordFor("malformed"))},`;
    const headers = { "content-type": "application/json" };
    expect((await fetch(`${api.url}/users/login`, { method: "POST", headers, body })).status).toBe(422);
    expect((await fetch(`${api.url}/login`, { method: "POST", headers, body })).status).toBe(404);
    const folder = mkdtempSync(join(tmpdir(), "redoubt-conduit-backup-"));
    try {
      await cluster.redoubt("backup", join(folder, "conduit.backup"));
      return assertNoPassword(folder);
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  });
}

/** @param needs must stop the cluster, so that it has written everything */
export function checkDataFolder(cluster: LocalCluster, needs: Need[]) {
  check("no password is in the data folder", needs, async () => assertNoPassword(cluster.data));
}
