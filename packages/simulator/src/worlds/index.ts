/**
 * Targeted scenarios for tests and `npm run mutants`. Each repeatedly exercises one protocol rule that a random seed
 * would reach only rarely. They use the ordinary checkers.
 */
import type { WorldPlan } from "../world-plan.ts";
import { acquitted } from "./attacks/acquittals.ts";
import { ambushed } from "./attacks/ambush.ts";
import { BOARD_WORLDS } from "./attacks/board-attacks.ts";
import { closings } from "./attacks/closings.ts";
import { collidingKeys } from "./attacks/colliding-keys.ts";
import { CONFLICT_WORLDS } from "./attacks/conflicts.ts";
import { denied } from "./attacks/denials.ts";
import { doubled } from "./attacks/double-effects.ts";
import { FAILURE_WORLDS } from "./attacks/failures.ts";
import { forged, withForgedRepairs } from "./attacks/forgers.ts";
import { held, reruns } from "./attacks/held.ts";
import { plotted } from "./attacks/plot.ts";
import { POISONING_WORLDS } from "./attacks/poisoning.ts";
import { staleReaders } from "./attacks/stale-reads.ts";
import { whispered } from "./attacks/whispers.ts";
import { everyTenthBatch, failingEntries } from "./batches/attacked-batches.ts";
import { differingTesters } from "./batches/differing-testers.ts";
import { duplicateEntries, refusedTails } from "./batches/flawed-entries.ts";
import { joinedSurvivors } from "./batches/joined-survivors.ts";
import { lateBatches } from "./batches/late-batches.ts";
import { RETRACTION_WORLDS } from "./batches/retracted-passes.ts";
import { silentMember } from "./batches/silent-member.ts";
import { releasedThenWithheld, splitVote, withheldAcrossFailover, withheldVote } from "./batches/split-vote.ts";
import { DERIVED_READ_WORLDS } from "./derived-reads.ts";
import { withGreedyCaller, withNarrowWindow } from "./greedy.ts";
import { INDEX_BUILD_WORLDS } from "./index-builds.ts";
import { LOCAL_INDEX_WORLDS } from "./local-indexes.ts";
import { admissions } from "./membership/admissions.ts";
import { fillingLeader, fillingMajority } from "./membership/filling-masters.ts";
import { JOIN_WORLDS } from "./membership/joins.ts";
import { regroupings } from "./membership/regroupings.ts";
import { replacements } from "./membership/replacements.ts";
import { returns } from "./membership/returns.ts";
import { shrinkingMasters, shrinkingReplicas } from "./membership/shrinking.ts";
import { elections } from "./outages/elections.ts";
import { MINORITY_WORLDS } from "./outages/minority-down.ts";
import { overtaken } from "./outages/overtaking.ts";
import { pausedTakeovers } from "./outages/pauses.ts";
import { powerCuts } from "./outages/power-cuts.ts";
import { backloggedOutages, replicaOutages } from "./outages/replica-outages.ts";
import { slowHosts } from "./outages/slow-hosts.ts";
import { starved } from "./outages/starved.ts";
import { slowTakeovers, takeovers } from "./outages/takeovers.ts";
import { usurped } from "./outages/usurper.ts";
import { wipedMasters } from "./outages/wiped-masters.ts";
import { refused } from "./refusals.ts";
import { ERASURE_WORLDS } from "./retention/erasures.ts";
import {
  corruptSnapshots,
  crashesDuringDrops,
  rebuiltFromSnapshots,
  restartsAfterSnapshots,
  withRetention,
} from "./retention/horizons.ts";
import { changingVersions } from "./versions.ts";

export type Alter = (plan: WorldPlan) => WorldPlan;

/** By the name a mutant's patch gives. */
export const WORLDS: Readonly<Record<string, Alter>> = {
  ordinary: (plan) => plan,
  acquittals: acquitted,
  admissions,
  ambush: ambushed,
  "backlogged-outages": backloggedOutages,
  ...BOARD_WORLDS,
  closings,
  "colliding-keys": collidingKeys,
  ...CONFLICT_WORLDS,
  denials: denied,
  ...DERIVED_READ_WORLDS,
  "differing-testers": differingTesters,
  "double-effects": doubled,
  "duplicate-entries": duplicateEntries,
  elections,
  ...ERASURE_WORLDS,
  "every-tenth-batch": everyTenthBatch,
  "failing-entries": failingEntries,
  ...FAILURE_WORLDS,
  "filling-leader": fillingLeader,
  "filling-majority": fillingMajority,
  "forged-repairs": withForgedRepairs,
  forgers: forged,
  greedy: withGreedyCaller,
  held,
  reruns,
  ...INDEX_BUILD_WORLDS,
  ...JOIN_WORLDS,
  "joined-survivors": joinedSurvivors,
  "late-batches": lateBatches,
  ...LOCAL_INDEX_WORLDS,
  ...MINORITY_WORLDS,
  "narrow-window": withNarrowWindow,
  overtaking: overtaken,
  "paused-takeovers": pausedTakeovers,
  plot: plotted,
  ...POISONING_WORLDS,
  "power-cuts": powerCuts,
  refusals: refused,
  "refused-tails": refusedTails,
  regroupings,
  "released-then-withheld": releasedThenWithheld,
  replacements,
  "replica-outages": replicaOutages,
  retention: withRetention,
  "retention-corruption": corruptSnapshots,
  "retention-crashes": crashesDuringDrops,
  "retention-rebuilds": rebuiltFromSnapshots,
  "retention-restarts": restartsAfterSnapshots,
  ...RETRACTION_WORLDS,
  returns,
  "shrinking-masters": shrinkingMasters,
  "shrinking-replicas": shrinkingReplicas,
  "silent-member": silentMember,
  "slow-hosts": slowHosts,
  "slow-takeovers": slowTakeovers,
  "split-vote": splitVote,
  "stale-reads": staleReaders,
  starved,
  takeovers,
  usurper: usurped,
  versions: changingVersions,
  whispers: whispered,
  "wiped-masters": wipedMasters,
  "withheld-across-failover": withheldAcrossFailover,
  "withheld-vote": withheldVote,
};
