import type { ManagerOpening, ManagerStore } from "@redoubt/database";
import type { IncidentFact } from "@redoubt/protocol";
import { beforeEach, describe, expect, it } from "vitest";
import { useScratch } from "../../../adapters/testing/scratch.test-support.ts";
import { writeDescription } from "../../../isolation/archives.ts";
import type { Actor } from "../../api/actor.ts";
import type { ServerView } from "../../membership/views.ts";
import { type Wait, working } from "../../membership/waits.ts";
import { ArchiveIndex, type ArchiveIndexParts } from "./archive-index.ts";
import { Isolation } from "./isolation.ts";
import type { IsolationPolicy } from "./types.ts";

const ada: Actor = { name: "ada@example.org", role: "admin", via: "console" };
const ask = { reason: "a closer look", force: false };

const folder = useScratch();
let servers: ServerView[];
let obstacle: Wait | undefined;
/** Server, incarnation, and who requested the archive; undefined if it was shut down without one. */
let discarded: [string, string, string | undefined][];
let incidents: IncidentFact[];
let isolation: Isolation;

beforeEach(async () => {
  const names = ["execution-server-1", "execution-server-2", "state-replica-1", "state-master-1"];
  servers = names.map((server) => {
    const report = { state: "running", incarnation: "1.a" };
    return { server, component: server.slice(0, -2), state: "up", report } as unknown as ServerView;
  });
  [obstacle, discarded, incidents] = [undefined, [], []];
  const store = { settings: { set: async () => undefined } } as unknown as ManagerStore;
  isolation = new Isolation({
    archives: new ArchiveIndex({ folder: folder.path, nodes: { all: [] } } as unknown as ArchiveIndexParts),
    database: { answering: (work) => work(store) },
    registry: { server: (name) => servers.find(({ server }) => server === name) },
    gate: { settled: async () => undefined, obstacleTo: () => obstacle },
    incidents: { report: async (fact) => void incidents.push(fact), close: async () => undefined },
    discard: (server, incarnation, archive) => discarded.push([server, incarnation, archive?.by]),
  });
});

/** Simulates the node agent's capture. */
async function keep(server: string, change: { failure?: string; leftOut?: string[] } = {}): Promise<void> {
  const archiveId = `${server}-${new Date().toISOString().replace(/\D/g, "").slice(0, 14)}`;
  const about = { server, component: "", node: "", isolatedAt: new Date().toISOString(), reason: "", by: "policy" };
  const kept = { archiveId, bytes: 1, sha256: "", memoryBytes: 1, leftOut: [], failure: null };
  writeDescription(folder.path, { ...kept, ...about, ...change });
  await isolation.ended(server, "1.a");
}

describe("servers found at fault", () => {
  it("are shut down unless an administrator has chosen isolation, also under an earlier manager", async () => {
    const opening = (policy: IsolationPolicy | "nonsense"): Pick<ManagerOpening, "settings"> => ({
      settings: new Map([["isolation.policy", policy]]),
    });
    isolation.open({ settings: new Map() });
    isolation.discard("execution-server-1", "1.a", "it lied");
    isolation.open(opening("nonsense"));
    isolation.discard("execution-server-1", "1.a", "it lied");
    isolation.open(opening("isolate"));
    isolation.discard("execution-server-1", "1.a", "it lied");
    expect(discarded.map(([, , by]) => by)).toEqual([undefined, undefined, "policy"]);
  });

  it("are isolated one at a time and rarely, so that they are never all down; duplicates are ignored", async () => {
    await isolation.setPolicy("isolate", ada);
    isolation.discard("execution-server-1", "1.a", "it lied");
    isolation.discard("execution-server-1", "1.a", "it lied");
    isolation.discard("execution-server-2", "1.a", "it lied, too");
    await keep("execution-server-1");
    isolation.discard("execution-server-1", "1.b", "it lied again");
    expect(discarded).toEqual([
      ["execution-server-1", "1.a", "policy"],
      ["execution-server-2", "1.a", undefined],
      ["execution-server-1", "1.b", undefined],
    ]);
  });

  it("are shut down when no other server can do their work", async () => {
    await isolation.setPolicy("isolate", ada);
    obstacle = working("execution-server-2 is starting");
    isolation.discard("execution-server-1", "1.a", "it lied");
    expect(discarded).toEqual([["execution-server-1", "1.a", undefined]]);
  });
});

describe("manual isolation", () => {
  it("isolates what runs application code or is not trusted, and refuses what holds the cluster's keys", async () => {
    await isolation.isolate({ ...ask, server: "state-replica-1" }, ada);
    expect(discarded).toEqual([["state-replica-1", "1.a", ada.name]]);
    expect((await isolation.show()).underWay).toEqual(["state-replica-1"]);
    await expect(isolation.isolate({ ...ask, server: "state-replica-1" }, ada)).rejects.toMatchObject({
      code: "conflict",
    });
    await expect(isolation.isolate({ ...ask, server: "state-master-1" }, ada)).rejects.toThrow(
      "holds the cluster's keys",
    );
    await expect(isolation.isolate({ ...ask, server: "nobody" }, ada)).rejects.toMatchObject({ code: "not-found" });
  });

  it("refuses a server that cannot be spared, unless forced", async () => {
    obstacle = working("state-replica-2 is starting");
    await expect(isolation.isolate({ ...ask, server: "state-replica-1" }, ada)).rejects.toMatchObject({
      code: "refused",
    });
    await isolation.isolate({ ...ask, force: true, server: "state-replica-1" }, ada);
    expect(discarded).toHaveLength(1);
  });
});

it("reports an incomplete capture, but not a complete one", async () => {
  await isolation.isolate({ ...ask, server: "execution-server-1" }, ada);
  await keep("execution-server-1");
  expect(incidents).toEqual([]);
  await isolation.isolate({ ...ask, server: "execution-server-2" }, ada);
  await keep("execution-server-2", { leftOut: ["12 MiB of the memory of process 7: no room"] });
  expect(incidents).toMatchObject([
    { subject: "execution-server-2", text: "12 MiB of the memory of process 7: no room" },
  ]);
});
