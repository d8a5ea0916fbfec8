/** The catalogue of misbehaviours that the simulator chooses from, by drill name. */
import type { ServerName } from "@redoubt/shared";
import type { SeededAdversaryFactory } from "./adversary.ts";
import {
  omitOneObject,
  rightReplyWrongState,
  wrongReplyAndState,
  wrongReplyRightState,
} from "./execution-adversaries.ts";
import { neverDrain, writeAfterEpoch } from "./lease-adversaries.ts";
import {
  dieAfterChange,
  duplicateReplies,
  equivocateAtWill,
  partialAtWill,
  quorumAndOthers,
  replyWithoutWrites,
} from "./multicast-adversaries.ts";
import { floodWithoutTicket, floodWithTicket, hangAndDribble, impersonate } from "./overload-adversaries.ts";
import { leakEncoded, leakNowAndThen, readOutsideScope, undeclaredReads } from "./reading-adversaries.ts";
import { malformedChanges, omitFromReply, undeclaredWrites } from "./shape-adversaries.ts";
import { frameOneClient, refuseEverything, writeOutsideScope, wrongNowAndThen } from "./shell-adversaries.ts";
import { fabricatedReplies, foreignTickets, forgedRequestIds, replayOldTickets } from "./ticket-adversaries.ts";
import { overwriteOldVersions, wrongVersions } from "./version-adversaries.ts";

/** Wrong results from a compromised worker, in shadow runs too. */
export const WORKER_ADVERSARIES: readonly SeededAdversaryFactory[] = [
  wrongReplyRightState,
  rightReplyWrongState,
  wrongReplyAndState,
  omitOneObject,
  wrongNowAndThen,
  refuseEverything,
  leakNowAndThen,
  leakEncoded,
  omitFromReply,
];

/** How a compromised shell tampers with correct results; its shadow runs are honest. */
export const shellAdversaries = (self: ServerName): readonly SeededAdversaryFactory[] => [
  equivocateAtWill,
  partialAtWill,
  quorumAndOthers,
  overwriteOldVersions,
  wrongVersions,
  writeOutsideScope,
  dieAfterChange,
  replyWithoutWrites,
  duplicateReplies,
  fabricatedReplies,
  replayOldTickets,
  writeAfterEpoch,
  foreignTickets(self),
  forgedRequestIds,
  frameOneClient,
  neverDrain,
  readOutsideScope,
  undeclaredReads,
  undeclaredWrites,
  hangAndDribble,
  floodWithTicket,
  floodWithoutTicket,
  impersonate,
  malformedChanges,
];

/** Behaviours of the execution server of that name. */
export const executionAdversaries = (self: ServerName): readonly SeededAdversaryFactory[] => [
  ...WORKER_ADVERSARIES,
  ...shellAdversaries(self),
];

/** Behaviours that leave members with different contents. */
export const SPLITTING_ADVERSARIES: readonly SeededAdversaryFactory[] = [
  equivocateAtWill,
  partialAtWill,
  quorumAndOthers,
];

/** Behaviours that need no valid ticket. */
export const forgingAdversaries = (self: ServerName): readonly SeededAdversaryFactory[] => [
  fabricatedReplies,
  replayOldTickets,
  foreignTickets(self),
  forgedRequestIds,
];
