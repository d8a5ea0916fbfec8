import type { Digest, ShortcutClaim } from "@redoubt/shared";
import { expect, test } from "vitest";
import { nodeHasher } from "../../testing/hasher.test-support.ts";
import { packMetadata, unpackMetadata } from "./metadata-checkpoint.ts";
import { MetadataRun, opening } from "./metadata.test-support.ts";
import { describeShortcut, unreleasedIn } from "./shortcut.ts";

const claim = (nonce: string, shortcut?: ShortcutClaim) =>
  ({
    kind: "claimPrimary",
    component: "traffic-regulator",
    server: "traffic-regulator-1",
    nonce,
    ...(shortcut && { shortcut }),
  }) as const;

const isUnreleased = ({ state }: MetadataRun, digest: string, epoch: number): boolean =>
  unreleasedIn(state)({
    digest: digest as Digest,
    links: [{ cluster: 0, epoch, follows: "" as Digest, predecessorSerial: 0 }],
  });

/** The lease has epoch 1. */
function suspended(): MetadataRun {
  const run = new MetadataRun();
  run.apply(claim("first"));
  run.apply(claim("first", { number: 1, released: ["released" as Digest] }));
  return run;
}

test("a suspension covers the batches of later epochs that it does not name, also after a checkpoint", () => {
  const run = suspended();
  run.state = unpackMetadata(nodeHasher, packMetadata(run.state));
  expect([isUnreleased(run, "other", 2), isUnreleased(run, "released", 2), isUnreleased(run, "other", 1)]).toEqual([
    true,
    false,
    false,
  ]);
});

test("the next regulator inherits it, and the deposed one cannot end it", () => {
  const run = suspended();
  run.apply(claim("second"));
  run.apply(claim("first", { number: 2 }));
  expect(describeShortcut(run.state)).toEqual({ number: 0, isSuspended: true });
  run.apply(claim("second", { number: 1, released: [] }));
  expect([isUnreleased(run, "other", 2), isUnreleased(run, "released", 2)]).toEqual([true, false]);
});

test("a late copy of a suspension does not undo its end", () => {
  const run = suspended();
  run.apply(claim("first", { number: 2 }));
  run.apply(claim("first", { number: 1, released: [] }));
  expect([describeShortcut(run.state), isUnreleased(run, "other", 2)]).toEqual([
    { number: 2, isSuspended: false },
    false,
  ]);
});

test("it ends only when the epochs that were open are settled", () => {
  const run = suspended();
  run.apply(opening(0));
  const settle = run.settle(run.slot);
  run.apply(claim("first", { number: 2 }));
  expect(describeShortcut(run.state).isSuspended).toBe(true);
  run.apply(settle);
  expect(describeShortcut(run.state).isSuspended).toBe(false);
});
