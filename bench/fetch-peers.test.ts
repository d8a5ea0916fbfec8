import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { fetchPeers } from "./fetch-peers.mjs";

let cache: string;
let told: string[];
const print = (line: string) => void told.push(line);

beforeEach(() => {
  cache = mkdtempSync(join(tmpdir(), "redoubt-peers-"));
  told = [];
  // A machine with neither npm nor Debian's package manager.
  vi.stubEnv("PATH", cache);
  vi.stubEnv("npm_execpath", undefined);
});
afterEach(() => {
  vi.unstubAllEnvs();
  rmSync(cache, { recursive: true });
});

test("what cannot be had is named with its reason, and nothing half is left", async () => {
  const { found, missing } = await fetchPeers(print, ["restate", "etcd"], cache);
  expect(found).toEqual({});
  expect(missing).toEqual({
    restate: "there is no npm on this machine",
    etcd: "there is no apt-get on this machine",
  });
  expect(told).toContain("peers: etcd is not available and is skipped: there is no apt-get on this machine");
  expect(readdirSync(cache)).toEqual([]);
});

test("what was downloaded before is used again", async () => {
  const folder = join(cache, "etcd");
  mkdirSync(folder);
  writeFileSync(join(folder, "peer-version"), "3.4.23-4");
  const { found } = await fetchPeers(print, ["restate", "etcd"], cache);
  expect(found).toEqual({ etcd: { version: "3.4.23-4", folder, program: join(folder, "usr/bin/etcd") } });
  expect(told.filter((line) => line.includes("etcd"))).toEqual([]);
});
