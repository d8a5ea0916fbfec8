/** The state of the derived reads that are under way. */
import type { Digest, ReadResult, ServerName } from "@redoubt/shared";
import { AdaptiveTimeout } from "../../../adaptive-timeout.ts";
import type { Domain } from "../../leases/index.ts";
import type { PendingRequest } from "../../logs/index.ts";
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

export class DerivedReads {
  readonly points = new ReadPoints();
  readonly rounds = new Map<string, Round>();
  readonly timeout = new AdaptiveTimeout(LATE_MS);
  /** Reads that wait for a round, oldest first. */
  queue: PendingRequest[] = [];
  /** The members that have ever been late. */
  readonly members = new Map<ServerName, MemberRecord>();
  /** The number of rounds so far, and the start of the last. */
  started = 0;
  startedAt = Number.NEGATIVE_INFINITY;
  wakeAt = Number.POSITIVE_INFINITY;
}
