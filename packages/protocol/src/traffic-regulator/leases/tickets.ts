/**
 * Issues dispatch tickets (docs/internals/protocol.md §3.1). They are authenticated with one key per replica.
 * The regulator generates new keys in every regulator epoch and does not store them.
 */
import type { Epoch, Pin, Profile, ServerName, Ticket } from "@redoubt/shared";
import type { Hasher } from "../../core.ts";
import { issueTicket } from "../../digests.ts";
import { faultsToleratedBy, replicationDegree, weakQuorum } from "../../quorum.ts";
import { append } from "../context.ts";
import type { PendingRequest } from "../logs/index.ts";
import type { AdmittedRecord } from "../types.ts";
import { chainClusterOf, type Domain } from "./placement.ts";
import type { LeasesContext } from "./state.ts";

export class TicketKeys {
  readonly #makeKey: () => string;
  readonly #members = new Map<ServerName, string>();

  constructor(makeKey: () => string) {
    this.#makeKey = makeKey;
  }

  of(member: ServerName): string {
    let key = this.#members.get(member);
    if (key === undefined) {
      key = this.#makeKey();
      this.#members.set(member, key);
    }
    return key;
  }
}

export interface TicketOrder {
  readonly record: AdmittedRecord;
  readonly attempt: number;
  readonly applicationVersion: string;
  readonly readOnly: boolean;

  readonly domain: Domain;
  readonly executionServer: ServerName;
  readonly regulatorEpoch: Epoch;
  readonly profile: Profile;
  readonly testers: readonly ServerName[];
  readonly expiresAt: number;
  readonly pin?: Pin | undefined;
}

export function makeTicket(hasher: Hasher, keys: TicketKeys, order: TicketOrder): Ticket {
  const { record, domain } = order;
  const body = {
    requestId: record.requestId,
    attempt: order.attempt,
    operation: record.operation,
    applicationVersion: order.applicationVersion,
    inputDigest: record.inputDigest,
    principal: record.clientId,
    now: record.admittedAt,
    seed: record.seed,
    readOnly: order.readOnly,
    executionServer: order.executionServer,
    regulatorEpoch: order.regulatorEpoch,
    clusters: domain.chain,
    home: chainClusterOf(domain),
    profile: order.profile,
    testers: order.testers,
    faultsTolerated: domain.faultsTolerated,
    expiresAt: order.expiresAt,
  };
  return issueTicket(hasher, order.pin ? { ...body, pin: order.pin } : body, (member) => keys.of(member));
}

/**
 * Picks the first tester deterministically. Rotating by request ID spreads the load, and no client picks its tester.
 */
export const rotationOf = (requestId: string, attempt: number): number =>
  Number.parseInt(requestId.slice(0, 6), 16) + attempt;

export interface TesterQuestion {
  readonly profile: Profile;
  readonly domain: Domain;
  readonly acceptanceTestServers: readonly ServerName[];
  readonly requestId: string;
  readonly attempt: number;
  /** Suspect lane and shadow runs: everybody tests. */
  readonly everybody: boolean;
  /** Basic: the number a of faulty acceptance test servers tolerated. */
  readonly acceptanceFaultsTolerated: number;
  /** Basic: acceptance test servers known to have tested wrongly; designated only where there are too few others. */
  readonly distrusted: ReadonlySet<ServerName>;
}

/**
 * Optimized: t+1 members of the home cluster (or all). Basic: 2a+1 acceptance test servers, of which a+1 test at once and the
 * others when these disagree or are late.
 */
export function chooseTesters(question: TesterQuestion): ServerName[] {
  const { profile, domain, requestId, attempt, everybody } = question;
  const candidates = profile === "basic" ? trustedTestServers(question) : domain.members;
  const count =
    profile === "basic"
      ? basicDegree(question, candidates.length)
      : everybody
        ? candidates.length
        : weakQuorum(domain.faultsTolerated);
  const start = rotationOf(requestId, attempt);
  const testers: ServerName[] = [];
  for (let index = 0; index < Math.min(count, candidates.length); index++)
    testers.push(candidates[(start + index) % candidates.length] as ServerName);
  return testers;
}

/** 2a+1, with a reduced to what the available servers can tolerate. */
const basicDegree = ({ acceptanceFaultsTolerated }: TesterQuestion, servers: number): number =>
  replicationDegree(Math.min(acceptanceFaultsTolerated, faultsToleratedBy(servers)));

function trustedTestServers({
  acceptanceTestServers,
  acceptanceFaultsTolerated,
  distrusted,
}: TesterQuestion): readonly ServerName[] {
  const trusted = acceptanceTestServers.filter((server) => !distrusted.has(server));
  return trusted.length >= replicationDegree(acceptanceFaultsTolerated) ? trusted : acceptanceTestServers;
}

/** How many equal verdicts of a ticket's testers decide in the basic profile: a+1 of 2a+1. */
export const verdictsNeeded = (testers: readonly ServerName[]): number => weakQuorum(faultsToleratedBy(testers.length));

/** Numbers an attempt; from the second on the number is journalled first, so that none is ever used twice. */
export function nextAttempt(regulator: LeasesContext, request: PendingRequest): number {
  request.attempt++;
  if (request.attempt > 1)
    append(regulator, { kind: "attempt", requestId: request.requestId, attempt: request.attempt });
  return request.attempt;
}

/** The testers of ordinary batches change this often, which spreads the load. */
const TESTER_ROTATION_MS = 100;

/** Optimized profile: the t+1 testers that all tickets of this moment share. Silent members test only if too few others are left. */
export function sharedTesters(domain: Domain, silent: ReadonlySet<ServerName>, now: number): ServerName[] {
  const count = weakQuorum(domain.faultsTolerated);
  const heard = silent.size === 0 ? domain.members : domain.members.filter((member) => !silent.has(member));
  const candidates = heard.length >= count ? heard : domain.members;
  const start = Math.floor(Math.abs(now) / TESTER_ROTATION_MS) % candidates.length;
  return [...candidates.slice(start), ...candidates.slice(0, start)].slice(0, count);
}
