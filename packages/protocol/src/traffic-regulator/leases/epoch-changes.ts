/**
 * Pending requests for new epochs (docs/internals/protocol.md §4). Requests for one domain are merged, and retried until the
 * decision stream shows that the domain has been replaced.
 */
import type { ClusterRange, Epoch, RequestEpochMessage, ServerName } from "@redoubt/shared";
import { replicationDegree } from "../../quorum.ts";
import { eachCluster, toRanges } from "../../ranges.ts";
import { isPrimary } from "../context.ts";
import { sendToMasters } from "./messages.ts";
import type { Domain } from "./placement.ts";
import type { LeasesContext } from "./state.ts";

const REPEAT_MS = 300;
const INVALID_MAX = 256;
/** An opened epoch that is not settled by then is opened again. */
const UNSETTLED_MS = 3_000;

type InvalidChange = RequestEpochMessage["invalid"][number];

interface EpochChange {
  reason: string;
  /** Requested because of a failure. Other requests are dropped as soon as the domain is usable again. */
  explicit: boolean;
  readonly invalid: Map<string, InvalidChange>;
  /** Other domains to be joined with this one. */
  readonly joined: Set<Domain>;
  sentAt: number;
}

export class EpochChanges {
  readonly pending = new Map<Domain, EpochChange>();

  add(domain: Domain, reason: string, explicit: boolean): EpochChange {
    let epochChange = this.pending.get(domain);
    if (!epochChange) {
      epochChange = { reason, explicit, invalid: new Map(), joined: new Set(), sentAt: Number.NEGATIVE_INFINITY };
      this.pending.set(domain, epochChange);
    }
    epochChange.explicit ||= explicit;
    return epochChange;
  }

  /** Drops the requests for replaced domains. Returns the reason if this regulator requested the change. */
  fulfilled(domains: readonly Domain[]): string | undefined {
    let reason: string | undefined;
    for (const domain of domains) {
      reason ??= this.pending.get(domain)?.reason;
      this.pending.delete(domain);
    }
    return reason;
  }
}

/** Requests a new epoch for the domain. The message is sent at the end of the step. */
export function requestEpochChange(
  regulator: LeasesContext,
  domain: Domain,
  reason: string,
  options: { readonly invalid?: InvalidChange; readonly join?: readonly Domain[] } = {},
): void {
  const epochChange = regulator.leases.epochChanges.add(domain, reason, true);
  const { invalid, join } = options;
  if (invalid && !epochChange.invalid.has(invalid.digest) && epochChange.invalid.size < INVALID_MAX) {
    epochChange.invalid.set(invalid.digest, invalid);
    epochChange.sentAt = Number.NEGATIVE_INFINITY;
  }
  for (const other of join ?? []) if (other !== domain) epochChange.joined.add(other);
}

/** Requests new epochs for domains that are unusable as they are. */
export function reviewPlacement(regulator: LeasesContext): void {
  if (!isPrimary(regulator) || !regulator.wanted) return;
  for (const domain of regulator.leases.placement.domains) {
    const problem = problemOf(regulator, domain);
    if (problem !== undefined) regulator.leases.epochChanges.add(domain, problem, false);
  }
}

function problemOf(regulator: LeasesContext, domain: Domain): string | undefined {
  if (domain.epoch === 0) return "first epoch";
  if (domain.epoch <= regulator.epoch) return "regulator started";
  if (!regulator.leases.servers.isLive(domain.holder)) return `${domain.holder} is gone`;
  const members = wantedMembers(regulator);
  if (members && members.join() !== (domain.wanted ?? domain.members).join()) return "the configured replicas changed";
  if (!domain.settled && regulator.step.now - domain.since > UNSETTLED_MS) return "not settled";
  return undefined;
}

/** 2t+1 of the members the manager names; undefined while there are too few. */
function wantedMembers({ wanted }: LeasesContext): readonly ServerName[] | undefined {
  if (!wanted) return undefined;
  const degree = replicationDegree(wanted.faultsTolerated);
  return wanted.members.length >= degree ? wanted.members.slice(0, degree) : undefined;
}

/**
 * Sends the pending requests that were not sent recently. Leases stay put until a failure, so `chooseHolder` is called
 * only when a holder is gone.
 */
export function sendEpochChanges<View extends LeasesContext>(
  regulator: View,
  chooseHolder: (regulator: View, domain: Domain) => ServerName | undefined,
): void {
  const { now } = regulator.step;
  const { epochChanges, servers } = regulator.leases;
  const { wanted } = regulator;
  const members = wantedMembers(regulator);
  if (!isPrimary(regulator) || !wanted || !members) return;
  for (const [domain, epochChange] of epochChanges.pending) {
    if (now - epochChange.sentAt < REPEAT_MS) continue;
    if (!epochChange.explicit && problemOf(regulator, domain) === undefined) {
      epochChanges.pending.delete(domain);
      continue;
    }
    const holder = servers.isLive(domain.holder) ? domain.holder : chooseHolder(regulator, domain);
    if (holder === undefined) continue;
    epochChange.sentAt = now;
    sendToMasters(regulator, {
      kind: "requestEpoch",
      clusters: clustersOf(regulator, domain, epochChange),
      epochMax: Math.max(domain.epoch, ...[...epochChange.joined].map(({ epoch }) => epoch)) as Epoch,
      holder,
      members,
      faultsTolerated: wanted.faultsTolerated,
      invalid: [...epochChange.invalid.values()],
    });
  }
}

function clustersOf(
  { leases: { placement } }: LeasesContext,
  domain: Domain,
  epochChange: EpochChange,
): ClusterRange[] {
  const ranges = placement.rangesOf(domain);
  if (epochChange.joined.size === 0) return ranges;
  const clusters = [domain, ...epochChange.joined].flatMap((each) => [...eachCluster(placement.rangesOf(each))]);
  return toRanges(clusters.sort((left, right) => left - right));
}
