import type { Digest, RequestId, ServerName } from "@redoubt/shared";
import { describe, expect, test } from "vitest";
import type { StoredVersionEntry } from "../../links/state-link.ts";
import { versionsOfRequest } from "../../quarantine/review/quarantine-item.ts";
import { mergeVersions } from "./object-versions.ts";
import { toPlacementGroups } from "./state-explorer.ts";

const c1 = (letter: string): Digest => letter.repeat(64) as Digest;
const requestId = "1".repeat(64) as RequestId;
const stored = (number: number): StoredVersionEntry => ({
  object: "account/1",
  number,
  epoch: 2,
  parent: { number: number - 1, epoch: number === 1 ? 0 : 2, c1: c1("0") },
  c1: c1("a"),
  c2: c1("b"),
  requestId,
  attempt: 1,
  changeDigest: c1("c"),
  executionServer: "execution-server-1",
  testers: ["state-replica-1", "state-replica-2"],
  previousSlot: 0,
  at: 1_000,
  slot: number,
});
const held = (number: number, status: "pending" | "verified" | "invalid", digest = c1("a")) => ({
  number,
  epoch: 2,
  c1: digest,
  status,
  requestId,
  executionServer: "execution-server-1",
});

describe("versions of an object", () => {
  test.each([
    [[5_000, 5_000, undefined], "1970-01-01T00:00:05.000Z"],
    [[9e99, 5_000, 5_000], "1970-01-01T00:00:05.000Z"],
    [[5_000, undefined, undefined], undefined],
  ])("count as erased only if most replicas agree: %j", (times, erasedAt) => {
    const described = times.map((time, at) => ({
      server: `state-replica-${at + 1}`,
      versions: [{ ...held(1, "verified"), ...(time && { erasedAt: time }) }],
    }));
    expect(mergeVersions([stored(1)], described)[0]?.erasedAt).toBe(erasedAt);
  });

  test("are in ascending order, with each replica's copy and their parents", () => {
    const versions = mergeVersions(
      [stored(2), stored(1)],
      ["state-replica-1", "state-replica-2"].map((server) => ({
        server,
        versions: [held(1, "verified"), held(2, "verified")],
      })),
    );
    expect(versions.map(({ number }) => number)).toEqual([1, 2]);
    expect(versions[0]?.parent).toBeNull();
    expect(versions[1]).toMatchObject({ parent: { number: 1, epoch: 2 }, status: "verified", c2: c1("b") });
    expect(versions[1]?.replicas.map(({ server }) => server)).toEqual(["state-replica-1", "state-replica-2"]);
  });

  test("known only to replicas are pending, have no C2, and have the previous verified version as parent", () => {
    const [, second] = mergeVersions([stored(1)], [{ server: "state-replica-1", versions: [held(2, "pending")] }]);
    expect(second).toMatchObject({ status: "pending", c2: null, parent: { number: 1, epoch: 2 } });
  });

  test("show scrub results: corrupt, unread and repaired copies", () => {
    const described = [{ server: "state-replica-1", versions: [{ ...held(3, "verified"), record: 30 }] }];
    const marks = {
      of: (_: string, record: number | undefined) => (record === 30 ? ("repaired" as const) : undefined),
      corruptVersions: () => [2],
    };
    const versions = mergeVersions([stored(1), stored(2), stored(3)], described, marks);
    expect(versions.map(({ replicas }) => replicas)).toEqual([
      [{ server: "state-replica-1", c1: "", mark: "unread" }],
      [{ server: "state-replica-1", c1: "", mark: "corrupt" }],
      [{ server: "state-replica-1", c1: c1("a"), mark: "repaired" }],
    ]);
  });

  test("show the replica whose bytes differ", () => {
    const [version] = mergeVersions(
      [stored(1)],
      [
        { server: "state-replica-1", versions: [held(1, "verified")] },
        { server: "state-replica-2", versions: [held(1, "verified", c1("f"))] },
      ],
    );
    expect(version?.replicas).toEqual([
      { server: "state-replica-1", c1: c1("a") },
      { server: "state-replica-2", c1: c1("f") },
    ]);
  });
});

describe("placement", () => {
  const entry = {
    clusters: [{ from: 0, to: 9 }],
    epoch: 7,
    settledEpoch: 7,
    holder: "execution-server-1",
    faultsTolerated: 1,
    members: ["r1", "r2", "r3"],
    joining: [] as string[],
    struckOff: [] as string[],
    vacant: 0,
    openedAt: 5_000 as number | null,
  };
  const group = (part: Partial<typeof entry>, down: readonly string[] = []) =>
    toPlacementGroups([{ ...entry, ...part }], (server) => (down.includes(server) ? "down" : "up"))[0];

  test("has its full fault tolerance while all members are up", () => {
    expect(group({})).toMatchObject({ count: 10, faultsToleratedNow: 1, faultsTolerated: 1 });
    expect(group({})?.fullyReplicatedAt).toBe("1970-01-01T00:00:05.000Z");
    expect(group({ openedAt: null })?.fullyReplicatedAt).toBeNull();
  });

  test("counts a member that is down, evicted or catching up against t", () => {
    expect(group({}, ["r3"])?.faultsToleratedNow).toBe(0);
    expect(group({ members: ["r1", "r2"], struckOff: ["r3"] })?.faultsToleratedNow).toBe(0);
    expect(group({ members: ["r1", "r2"], vacant: 1 })).toMatchObject({
      faultsToleratedNow: 0,
      fullyReplicatedAt: null,
    });
    expect(group({ members: ["r1", "r2"], joining: ["r3"] })?.fullyReplicatedAt).toBeNull();
    const states = group({ members: ["r1", "r2"], struckOff: ["r3"], joining: ["r3", "r4"] })?.members;
    expect(states?.map(({ server, state }) => `${server} ${state}`)).toEqual([
      "r1 member",
      "r2 member",
      "r3 struck off",
      "r4 joining",
    ]);
  });
});

test("a quarantined request's writes are listed by version, with each replica's copy", () => {
  const left = { ...held(8, "invalid", c1("d")), requestId: "2".repeat(64) as RequestId };
  const described = ["state-replica-1", "state-replica-2"].map((server) => ({
    server: server as ServerName,
    versions: [held(7, "verified"), left],
  }));
  expect(versionsOfRequest(described, left.requestId)).toEqual([
    {
      number: 8,
      epoch: 2,
      status: "invalid",
      c1: [
        { server: "state-replica-1", c1: c1("d") },
        { server: "state-replica-2", c1: c1("d") },
      ],
    },
  ]);
  expect(versionsOfRequest(described, "3".repeat(64))).toEqual([]);
});
