import type { ServerComponent } from "@redoubt/protocol";
import { describe, expect, it } from "vitest";
import { spareServers } from "./spare-servers.ts";

const group = (component: ServerComponent, ...states: ("up" | "down")[]) =>
  states.map((state, at) => ({ name: `${component}-${at + 1}`, component, state }));

const tolerating = (masters: number, executionServers: number) => ({
  "state-master": { faultsToleratedNow: masters },
  "execution-server": { faultsToleratedNow: executionServers },
  "state-replica": { faultsToleratedNow: 1 },
});

describe("the servers that start last", () => {
  it("are a minority of the masters and all execution servers but one, and never a replica or regulator", () => {
    const servers = [
      ...group("state-master", "up", "up", "up"),
      ...group("state-replica", "up", "up", "up"),
      ...group("execution-server", "up", "up", "up"),
      ...group("traffic-regulator", "up", "up"),
    ];
    expect(spareServers(servers, tolerating(1, 2))).toEqual([
      "state-master-3",
      "execution-server-2",
      "execution-server-3",
    ]);
  });

  it("leave a running server in each group, even if the tolerance is outdated", () => {
    const servers = group("execution-server", "down", "up", "up");
    expect(spareServers(servers, tolerating(0, 2))).toEqual(["execution-server-3"]);
    expect(spareServers(group("execution-server", "down"), tolerating(1, 2))).toEqual([]);
  });

  it("are none in a group that can lose no server, or whose tolerance is unknown", () => {
    const servers = group("state-master", "up", "up", "up");
    expect(spareServers(servers, tolerating(0, 0))).toEqual([]);
    expect(spareServers(servers, {})).toEqual([]);
  });
});
