import { describe, expect, test } from "vitest";
import { nodeHasher } from "../../testing/hasher.test-support.ts";
import { MetadataRun, opening } from "./metadata.test-support.ts";
import { packMetadata, unpackMetadata } from "./metadata-checkpoint.ts";

/** Ten clusters are settled and opened again; the others were never opened. */
function begun(): MetadataRun {
  const run = new MetadataRun();
  run.apply(opening(0, { clusters: [{ from: 0, to: 9 }] }));
  run.apply(run.settle(1));
  run.apply(opening(1, { clusters: [{ from: 4, to: 5 }] }));
  return run;
}

describe("metadata in a checkpoint", () => {
  test("comes back as it was, and clusters of one epoch share its terms again", () => {
    const { state } = begun();
    const restored = unpackMetadata(nodeHasher, packMetadata(state));
    expect(restored.clusters).toEqual(state.clusters);
    expect(restored.openEpochs).toEqual(state.openEpochs);
    expect(restored.clusters[0]?.settled).toBe(restored.clusters[9]?.settled);
    expect(restored.clusters[4]?.opened).toBe([...restored.openEpochs.values()][0]?.terms);
  });

  test("has the newest pause that a regulator recorded while it held the lease", () => {
    const run = begun();
    const claim = { kind: "claimPrimary", component: "traffic-regulator", server: "one", nonce: "first" } as const;
    const pause = { version: 5, pausedFor: 1 };
    run.apply(claim);
    // The record is state, and no decision of the stream.
    expect(run.apply({ ...claim, pause }, { ...claim, pause: { version: 4 } }).decisions).toEqual([]);
    run.apply({ ...claim, nonce: "second" }, { ...claim, pause: { version: 6 } });
    expect(unpackMetadata(nodeHasher, packMetadata(run.state)).pause).toEqual(pause);
  });
});
