/**
 * Checks retention (docs/internals/protocol.md §11). A horizon names a snapshot that a correct replica wrote, and follows the end of
 * every epoch that it covers. Every correct replica's snapshot holds exactly the newest versions as of its slot.
 */
import { eachCluster } from "@redoubt/protocol";
import { type Epoch, type Horizon, isErased, OBJECT_CLUSTERS, type Slot, type VersionWrite } from "@redoubt/shared";
import {
  type Checker,
  type HeldSnapshot,
  longestOf,
  type Observation,
  verifiedChanges,
  type Violation,
} from "../../observation/observation.ts";

export const checkHorizons: Checker = (observation) => {
  const { heldSnapshots, faultyReplicas } = observation;
  if (!heldSnapshots) return [];
  const correct = [...heldSnapshots].filter(([replica]) => !faultyReplicas.has(replica));
  const { horizons, violations } = readHorizons(observation);
  const built = [...heldSnapshots.values()].flatMap((held) => held.built);
  for (const { slot, digest } of horizons) {
    if (!correct.some(([, held]) => held.built.some((each) => each.digest === digest)))
      violations.push({ invariant: "I3", detail: `no correct replica wrote the snapshot decided for slot ${slot}` });
  }
  for (const { slot, digest, erasures } of built) {
    if (built.some((other) => other.slot === slot && other.erasures === erasures && other.digest !== digest))
      violations.push({ invariant: "I5", detail: `replicas wrote different snapshots as of slot ${slot}` });
  }
  for (const [replica, held] of correct) {
    const flaw = flawOf(observation, held, horizons);
    if (flaw) violations.push({ invariant: flaw.invariant, detail: `${replica}: ${flaw.detail}` });
  }
  return violations;
};

function readHorizons({ decisions }: Observation): { horizons: Horizon[]; violations: Violation[] } {
  const settled = new Array<Epoch>(OBJECT_CLUSTERS).fill(0);
  const horizons: Horizon[] = [];
  const violations: Violation[] = [];
  for (const decision of longestOf(decisions).flatMap((slot) => slot.decisions)) {
    if (decision.kind === "settled")
      for (const cluster of eachCluster(decision.clusters)) settled[cluster] = decision.epoch;
    if (decision.kind !== "horizon") continue;
    const { slot } = decision.horizon;
    horizons.push(decision.horizon);
    if (settled.some((epoch) => epoch <= slot))
      violations.push({ invariant: "I4", detail: `request IDs up to slot ${slot} were forgotten within their epoch` });
  }
  return { horizons, violations };
}

function flawOf(
  observation: Observation,
  { slot, versions, isJoin, isDamaged }: HeldSnapshot,
  horizons: readonly Horizon[],
): Violation | undefined {
  // The last horizon may be too recent for the replica to have reached it.
  const expected = horizons.at(-2)?.slot ?? 0;
  if (slot < expected) return { invariant: "liveness", detail: `its snapshot is of slot ${slot}, not ${expected}` };
  if (isJoin) return { invariant: "liveness", detail: `it still lacks the history up to slot ${slot}` };
  if (slot === 0 || isDamaged) return undefined;
  if (!horizons.some((horizon) => horizon.slot === slot))
    return { invariant: "I1", detail: `it dropped history up to slot ${slot}, which is no horizon` };
  if (!versions) return { invariant: "I1", detail: `its snapshot of slot ${slot} does not match the decided digest` };
  // `erasures.ts` checks that these were to be erased.
  const erased = new Set(versions.flatMap(({ object, bytes }) => (isErased(bytes) ? [object] : [])));
  const describe = ({ object, number, bytes }: VersionWrite): string =>
    `${object}#${number} ${erased.has(object) ? "" : bytes}`;
  const held = versions.map(describe).sort();
  if (held.join() === stateAt(observation, slot).map(describe).sort().join()) return undefined;
  return { invariant: "I5", detail: `its snapshot is not the state as of slot ${slot}` };
}

function stateAt(observation: Observation, through: Slot): VersionWrite[] {
  const newest = new Map<string, VersionWrite>();
  for (const { slot, record } of verifiedChanges(observation))
    for (const write of slot <= through ? (record?.writes ?? []) : []) newest.set(write.object, write);
  return [...newest.values()];
}
