/** The state of the derived reads that are under way. */
import type { Digest, Pin, ReadResult, ServerName } from "@redoubt/shared";
import { AdaptiveTimeout } from "../../../adaptive-timeout.ts";
import type { PinOrder } from "../../attribution/index.ts";
import type { Domain } from "../../leases/index.ts";
import type { PendingRequest } from "../../logs/index.ts";
import { Pace } from "../pace.ts";
import { Doubts } from "./doubts.ts";
import { ReadPoints } from "./read-points.ts";

/** The other members and the masters are asked when answers are missing for this long. */
export const LATE_MS = 100;

export interface OpenRead {
  readonly request: PendingRequest;
  readonly results: Map<ServerName, ReadResult>;
}

/** Reads that share a read point and a confirmation. All of them arrived before the round began. */
export interface Round {
  readonly id: string;
  readonly domain: Domain;
  readonly point: Digest;
  readonly startedAt: number;
  /** The unanswered reads, by index. */
  readonly reads: Map<number, OpenRead>;
  /** The members that were sent the reads, and whether they were asked for texts. */
  readonly asked: Map<ServerName, boolean>;
  /** Whether the epoch was current at each member that has answered. */
  readonly answered: Map<ServerName, boolean>;
  masters: "unasked" | "asked" | "confirmed";
  dueAt: number;
}

export interface MemberRecord {
  /** When it last kept a round waiting. */
  lateAt: number;
  /** It has not answered since. */
  isSilent: boolean;
}

/** A read for which the members are to agree on a pin. */
export interface PinQuestion {
  order: PinOrder;
  /** Its subject has asked for the pin since the members were last asked. */
  isWanted: boolean;
  readonly since: number;
  /** How often the members were asked. */
  tries: number;
  /** Undefined while it waits for its turn. */
  asked: AskedPin | undefined;
}

export interface AskedPin {
  readonly id: string;
  readonly order: PinOrder;
  /** The digest of each member's pin; undefined if it declined. */
  readonly answers: Map<ServerName, Digest | undefined>;
  dueAt: number;
}

export class DerivedReads {
  /** By what needs the pin, oldest first. */
  readonly pinQuestions = new Map<object, PinQuestion>();
  /** The pins that were agreed on in this step. */
  readonly pins = new Map<object, { readonly domain: Domain; readonly version: string; readonly pin: Pin }>();
  pinsWakeAt = Number.POSITIVE_INFINITY;
  readonly doubts = new Doubts();
  readonly points = new ReadPoints();
  readonly rounds = new Map<string, Round>();
  readonly timeout = new AdaptiveTimeout(LATE_MS);
  /** Reads that wait for a round, oldest first. */
  queue: PendingRequest[] = [];
  /** The members that have ever been late. */
  readonly members = new Map<ServerName, MemberRecord>();
  /** The number of rounds so far. */
  started = 0;
  readonly pace = new Pace();
  wakeAt = Number.POSITIVE_INFINITY;

  end(round: Round, now: number): void {
    this.rounds.delete(round.id);
    if (this.rounds.size === 0) this.pace.answered(this.queue.length, now);
  }
}
