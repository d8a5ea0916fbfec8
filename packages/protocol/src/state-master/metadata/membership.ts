/**
 * Decides which replicas may be members of an epoch (docs/internals/protocol.md §10).
 *
 * A replica's commitments live in its journal, so the masters record each member's journal identity. A replica that
 * returns with another identity has lost its promises, fences and acknowledged changes. It counts as faulty until it
 * has caught up and a new epoch admits it. A new replica starts the same way. This file applies the membership commands
 * and picks a new epoch's members; `membership-keeper.ts` decides when to propose those commands.
 */
import type { ObjectClusterNumber, ServerName } from "@redoubt/shared";
import { replicationDegree, weakQuorum } from "../../quorum.ts";
import type { AdmitCommand, IdentifyCommand } from "../commands.ts";
import { clusterRecord, type EpochTerms, type MetadataState } from "./metadata-state.ts";

/**
 * The masters' record of one state replica: its journal's identity and state. `whole`: in sync (a member, or admitted
 * to become one). `away`: lagging. `lost`: its journal is not the one that it had as a member.
 */
export interface MemberStatus {
  readonly identity: string;
  readonly state: "whole" | "away" | "lost";
}

/** Maximum length of a journal identity. Longer ones are invalid. */
export const IDENTITY_MAX = 64;

/** The members that the configuration manager wants: 2t+1 servers for `faultsTolerated`. */
export interface WantedMembers {
  readonly members: readonly ServerName[];
  readonly faultsTolerated: number;
}

/** The members that the masters choose for a new epoch. */
export interface Voters {
  readonly members: readonly ServerName[];
  readonly faultsTolerated: number;
  /** Member slots left empty because their replicas lost their journals. They count among the t faulty members. */
  readonly vacant: number;
}

/** The distinct current epoch terms of these clusters, excluding clusters that were never opened. */
function termsOf(state: MetadataState, clusters: Iterable<ObjectClusterNumber>): EpochTerms[] {
  const terms = new Set<EpochTerms>();
  for (const cluster of clusters) {
    const opened = clusterRecord(state, cluster)?.opened;
    if (opened && opened.epoch > 0) terms.add(opened);
  }
  return [...terms];
}

/**
 * Chooses the members of a new epoch for these clusters. Undefined if there would be fewer than t+1, because eviction
 * must not leave a group without a weak quorum.
 *
 * A leaving member stays while its replacement is catching up. t grows only when all 2t+1 of the larger group are
 * members.
 */
export function assignVoterIds(
  state: MetadataState,
  clusters: Iterable<ObjectClusterNumber>,
  wanted: WantedMembers,
): Voters | undefined {
  const before = termsOf(state, clusters);
  const seated = new Set(before.flatMap(({ members }) => members));
  const counts = (server: ServerName): boolean => {
    const standing = state.standings.get(server);
    return standing ? standing.state === "whole" : before.length === 0 || seated.has(server);
  };
  const members = wanted.members.filter(counts);
  const faultsBefore = Math.max(0, ...before.map(({ faultsTolerated }) => faultsTolerated));
  const isLarger = before.length > 0 && wanted.faultsTolerated > faultsBefore;
  const isComplete = members.length >= replicationDegree(wanted.faultsTolerated);
  const faultsTolerated = isLarger && !isComplete ? faultsBefore : wanted.faultsTolerated;
  const degree = replicationDegree(faultsTolerated);
  for (const leaving of seated) {
    if (members.length >= degree) break;
    if (counts(leaving) && !members.includes(leaving)) members.push(leaving);
  }
  if (members.length <= faultsTolerated) return undefined;
  const hasLost =
    before.some(({ vacant }) => vacant > 0) || [...seated, ...wanted.members].some((server) => isLost(state, server));
  const vacant = hasLost ? Math.min(faultsTolerated, Math.max(0, degree - members.length)) : 0;
  return { members, faultsTolerated, vacant };
}

const isLost = (state: MetadataState, server: ServerName): boolean => state.standings.get(server)?.state === "lost";

/** False for a message from a journal other than the one on record for the member. */
export function isOfMember(state: MetadataState, server: ServerName, identity: string | undefined): boolean {
  const known = state.standings.get(server);
  return !known || (known.state !== "lost" && (identity === undefined || known.identity === identity));
}

const settledEpochs = ({ clusters }: MetadataState): EpochTerms[] => [
  ...new Set(clusters.map(({ settled }) => settled)),
];

export const settledMembers = (state: MetadataState): ServerName[] => [
  ...new Set(settledEpochs(state).flatMap(({ members }) => members)),
];

/** True if t+1 members of every current epoch say so, and thus a correct one. */
export const isVouchedFor = (state: MetadataState, says: (member: ServerName) => boolean): boolean =>
  settledEpochs(state).every(
    ({ members, faultsTolerated }) => members.filter(says).length >= weakQuorum(faultsTolerated),
  );

/**
 * True if a silent member of the ending epoch counts as faulty: its journal is lost, or it is being replaced in a group
 * that is not shrinking. A member that leaves because of a scale-down still counts as correct, unless the
 * manager reports that it has failed (`settlement-driver.ts`).
 */
export function isEvicted(
  state: MetadataState,
  ending: Pick<EpochTerms, "faultsTolerated">,
  opening: Pick<EpochTerms, "wanted">,
  member: ServerName,
): boolean {
  if (isLost(state, member)) return true;
  return opening.wanted.faultsTolerated >= ending.faultsTolerated && !opening.wanted.members.includes(member);
}

/** After an epoch opens, marks replicas that are no longer a member anywhere as lagging. */
export function forgetNonVoters(state: MetadataState): void {
  const terms = new Set(state.clusters.map(({ opened }) => opened));
  const seated = new Set([...terms].flatMap(({ members }) => members));
  for (const [server, standing] of state.standings)
    if (standing.state === "whole" && !seated.has(server)) state.standings.set(server, { ...standing, state: "away" });
}

/**
 * Records a replica's journal identity. A member's first identity is trusted, because nothing was decided with it
 * before. A changed identity means that the journal was lost, and the server no longer counts.
 */
export function applyIdentify(state: MetadataState, { server, identity }: IdentifyCommand): void {
  const known = state.standings.get(server);
  if (known?.identity === identity) return;
  const terms = termsOf(state, state.clusters.keys());
  const isTrusted = !known && (terms.length === 0 || terms.some(({ members }) => members.includes(server)));
  state.standings.set(server, { identity, state: isTrusted ? "whole" : known ? "lost" : "away" });
}

/** Marks the server as in sync, so that the next epoch that wants it makes it a member. */
export function applyAdmit(state: MetadataState, { server, identity }: AdmitCommand): void {
  const known = state.standings.get(server);
  if (known?.identity === identity) state.standings.set(server, { identity, state: "whole" });
}
