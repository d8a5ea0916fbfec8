import type { ChangeDescription, ChangeEnd, Digest, RequestId } from "@redoubt/shared";
import { describe, expect, test } from "vitest";
import type { FoundVersions } from "../../links/state-link.ts";
import { explain } from "./why-invalid.ts";
import { mergeChanges, type PagePlace, pageOf, readPlace, writePlace } from "./found-versions.ts";

const hex = (number: number): Digest => number.toString(16).padStart(64, "0") as Digest;

function change(id: number, status: ChangeDescription["status"], end?: Partial<ChangeEnd>): ChangeDescription {
  const slot = end?.slot ?? 0;
  return {
    digest: hex(id),
    requestId: hex(id) as string as RequestId,
    attempt: 1,
    operation: "transfer",
    status,
    executionServer: "execution-server-1",
    admittedAt: 50_000 + id,
    reads: [],
    writes: [1, 2].map((key) => ({ object: `account/${key}`, number: id, epoch: 2, c1: hex(id) })),
    ...(end ? { end: { cause: "failed", slot, at: slot * 1_000, ...end } } : {}),
  };
}

/**
 * Slots 1 to 12 with three verified versions each. Slots 3, 7 and 12 aborted a two-version change; slot 7 two of them.
 */
const SLOTS = 12;
const ended = [
  change(90, "invalid", { slot: 3 }),
  change(91, "invalid", { slot: 7 }),
  change(92, "invalid", { slot: 7 }),
  change(93, "invalid", { slot: 12 }),
];

function verifiedFrom(before: PagePlace | undefined, limit: number): Pick<FoundVersions, "versions" | "next"> {
  const all = Array.from({ length: SLOTS * 3 }, (_, place) => {
    const [slot, index] = [SLOTS - Math.floor(place / 3), 2 - (place % 3)];
    return { object: "account/7", number: slot * 3 + index, slot, index, at: slot * 1_000, changeDigest: hex(slot) };
  }).filter(({ slot, index }) => !before || slot < before.slot || (slot === before.slot && index < before.index));
  const versions = all.slice(0, limit) as unknown as FoundVersions["versions"];
  const last = versions.at(-1);
  return {
    versions: versions.map((each) => ({ ...each, testers: [] })),
    next: all.length > limit && last ? last : null,
  };
}

describe("pages of all versions", () => {
  test.each([1, 2, 3, 5, 7, 50])("of size %i list each version once, newest first, aborted ones last", (limit) => {
    for (const byTime of [true, false]) {
      const seen: string[] = [];
      let before: PagePlace | undefined;
      do {
        const changes = mergeChanges([{ server: "state-replica-1", changes: ended }]);
        const verified = verifiedFrom(before, limit);
        const page = pageOf({ verified, changes, before, limit, byTime, pendingMax: 0 });
        expect(page.rows.length).toBeLessThanOrEqual(limit);
        seen.push(
          ...page.rows.map(({ version }) => `${version.slot} ${version.status} ${version.object} ${version.number}`),
        );
        before = page.next ? readPlace(writePlace(page.next)) : undefined;
      } while (before);
      expect(seen).toHaveLength(SLOTS * 3 + 8);
      expect(new Set(seen).size).toBe(seen.length);
      expect(seen.slice(0, 5)).toEqual([
        ...[38, 37, 36].map((number) => `12 verified account/7 ${number}`),
        ...[1, 2].map((key) => `12 invalid account/${key} 93`),
      ]);
      expect(seen.at(-1)).toBe("1 verified account/7 3");
    }
  });

  test("begin with pending versions, which never fill a page and exclude those decided meanwhile", () => {
    const reported = [
      { server: "state-replica-1", changes: [change(12, "pending"), change(94, "pending"), change(93, "pending")] },
      { server: "state-replica-2", changes: [change(94, "pending"), ...ended] },
    ];
    const changes = mergeChanges(reported);
    const parts = { verified: verifiedFrom(undefined, 4), changes, before: undefined, byTime: true };
    const { rows } = pageOf({ ...parts, limit: 4, pendingMax: 2 });
    expect(rows.map(({ version }) => version.status)).toEqual(["pending", "pending", "verified", "verified"]);
    expect(rows[0]?.version).toMatchObject({ number: 94, toldBy: ["state-replica-1", "state-replica-2"], c2: null });
  });
});

describe("why a version is invalid", () => {
  const requestId = hex(1);
  const runs = [
    { attempt: 1, outcome: "failed", check: "conserves" },
    { attempt: 2, outcome: "failed", check: "reply-schema" },
  ];
  const attributions = [{ requestId, check: "reply-schema", evidence: { runs, strikes: [] } }] as never;

  test("names the check that this attempt failed, the settlement, and the closure of its request", () => {
    const end = { cause: "failed", slot: 12, at: 0 } as const;
    expect(explain({ requestId, attempt: 1, end }, { attributions, rejected: new Set([requestId]) })).toBe(
      "It failed “the total stays the same” (conserves); aborted in slot 12; its request is closed, so that none of its changes can be verified.",
    );
    expect(explain({ requestId, attempt: 1, end }, { attributions: [], rejected: new Set() })).toBe(
      "It failed its acceptance test; aborted in slot 12.",
    );
  });

  test.each(["follows", "unsettled", "overtaken"] as const)(
    "does not blame the request where the cause is: %s",
    (cause) => {
      const why = explain({ requestId, end: { cause, slot: 5, at: 0 } }, { attributions, rejected: new Set() });
      expect(why).toContain("aborted in slot 5");
      expect(why).not.toContain("failed");
    },
  );
});
