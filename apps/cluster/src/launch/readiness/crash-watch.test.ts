import { expect, test } from "vitest";
import { CrashWatch, type WatchedProcess } from "./crash-watch.ts";

const SERVERS = ["configuration-manager-1", "traffic-regulator-1", "traffic-regulator-2"].concat(
  [1, 2, 3].map((number) => `state-replica-${number}`),
);

/** The second at which the start is given up while these servers crash at every interval, and the server that is named. */
function verdict(
  crashing: string[],
  { everyMs = 2_000, untilMs = 120_000, isComplete = true, isOrdered = false } = {},
) {
  const watch = new CrashWatch(0);
  for (let now = 0; now <= 120_000; now += 500) {
    const at = Math.floor(Math.min(now, untilMs) / everyMs) * everyMs;
    const lastExit = { incarnation: "1", at, cause: "exit code 1", ...(isOrdered && { isOrdered }) };
    const reports = SERVERS.map((server) => ({
      server,
      component: server.replace(/-\d$/, ""),
      lastExit: crashing.includes(server) ? lastExit : null,
    }));
    const loop = watch.look(reports as WatchedProcess[], now, isComplete);
    if (loop) return [now / 1_000, loop.server];
  }
  return undefined;
}

test.each([
  [["configuration-manager-1"]],
  [["traffic-regulator-1", "traffic-regulator-2"]],
  [["state-replica-2", "state-replica-3"]],
])("a start is given up when %s keep crashing", (servers) => {
  expect(verdict(servers)).toEqual([16, servers[0]]);
});

test("a start goes on while the groups can do without the servers that crash", () => {
  expect(verdict(["traffic-regulator-1", "state-replica-1"])).toBeUndefined();
  expect(verdict(["state-replica-1", "state-replica-2"], { isComplete: false })).toBeUndefined();
});

test("a short burst, rare crashes and ordered exits are no loop", () => {
  for (const options of [{ everyMs: 500, untilMs: 10_000 }, { everyMs: 30_000 }, { isOrdered: true }])
    expect(verdict(["configuration-manager-1"], options)).toBeUndefined();
});
