import { describe, expect, test } from "vitest";
import { withValues } from "../configuration-manager/cluster/settings/values.ts";
import { allowsDrills, type ClusterFile } from "../runtime/configuration/cluster-file.ts";
import { withMode } from "./mode.ts";
import { checkOptions } from "./options.ts";

const NEW = { development: false, drills: true, settings: {} } as ClusterFile;
const DEMO: ClusterFile = { ...NEW, demo: true };
/** As `redoubt up --app FOLDER` of release 0.4.0 left it. */
const EARLIER: ClusterFile = { ...NEW, development: true };
const DEV = { development: true };

const start = (cluster: ClusterFile, flags: object = {}, isNew = false): ClusterFile =>
  withMode(cluster, checkOptions({ data: "/data", defaultApplication: "/bank", ...flags }), isNew);

describe("development mode", () => {
  test("is never started by redoubt up, whatever the folder's last start was", () => {
    const folders = [start(NEW, { application: "/mine" }, true), start(EARLIER), start(start(NEW, DEV, true))];
    expect(folders.map(({ development }) => development)).toEqual([false, false, false]);
    expect(start(EARLIER, { production: true }).development).toBe(false);
  });

  test("is started by redoubt dev in a folder of its own, also after a redoubt up", () => {
    const first = start(NEW, DEV, true);
    const folders = [first, start(first, DEV), start(start(first), DEV), start(EARLIER, DEV)];
    expect(folders.map(({ development }) => development)).toEqual([true, true, true, true]);
  });

  test.each([
    ["was created by redoubt up", start(NEW, {}, true)],
    ["listens on the network", { ...NEW, wasDevelopment: true, door: { address: "0.0.0.0", trustedProxies: [] } }],
    ["an earlier release opened", { ...EARLIER, door: { address: "0.0.0.0", trustedProxies: [] } }],
    ["is behind a proxy", { ...NEW, wasDevelopment: true, door: { address: "127.0.0.1", trustedProxies: ["::1"] } }],
  ])("is refused in a folder that %s", (_, cluster) => {
    expect(() => start(cluster as ClusterFile, DEV)).toThrow("development needs a data folder of its own");
  });
});

describe("drills", () => {
  test("are allowed by default only in a demo", () => {
    const folders = [start(DEMO), start(DEMO, { production: true }), start(EARLIER), start(NEW, DEV, true)];
    expect(folders.map(allowsDrills)).toEqual([true, false, false, false]);
  });

  test("stay as a flag or the setting has left them", () => {
    const on = start(NEW, { testing: { drills: true } });
    expect([start(on), withValues(NEW, { drills: ["true"] })].map(allowsDrills)).toEqual([true, true]);
    const off = [start(start(DEMO, { testing: { drills: false } })), withValues(on, { drills: ["false"] })];
    expect(off.map(allowsDrills)).toEqual([false, false]);
  });
});
