/**
 * Tracks the batches that survived each domain's last settlement. Nothing is dispatched in the domain until the masters have
 * verified them all, so every chain starts from verified state (docs/internals/protocol.md §4). A survivor that fails its tests is
 * aborted by another epoch, even if a power cut has made this regulator forget its requests.
 */
import type {
  Answer,
  ChangeName,
  Decision,
  Digest,
  Epoch,
  ObjectClusterNumber,
  RequestId,
  ServerName,
} from "@redoubt/shared";
import { weakQuorum } from "../../../quorum.ts";
import { inRanges } from "../../../ranges.ts";
import type { AttributionState } from "../../attribution/index.ts";
import { askMember, type Domain, isUsable, type LeasesContext, requestEpochChange } from "../../leases/index.ts";
import type { RequestLogs } from "../../logs/index.ts";
import { isShortcutSuspended, type Shortcut } from "./shortcut.ts";

/** Pending requests ask for their own verdicts, so only survivors that are still undecided after this long need more. */
const OVERDUE_MS = 1_500;
const ASK_AGAIN_MS = 500;
/** How much longer the testers get if they disagree. The deciding one may be faulty, and never give its verdict. */
const DISPUTE_MS = 5_000;

interface Survivor {
  readonly epoch: Epoch;
  /** A cluster of its domain. */
  readonly cluster: ObjectClusterNumber;
  readonly names: ChangeName[];
  /** By request, the testers whose latest verdict is not a pass. */
  readonly objections: Map<RequestId, Set<ServerName>>;
  /** The testers that have given any verdict. */
  readonly testers: Set<ServerName>;
  readonly overdueAt: number;
  askAt: number;
}

const isDisputed = ({ objections }: Survivor): boolean => [...objections.values()].some(({ size }) => size > 0);

export class Survivors {
  readonly byDigest = new Map<Digest, Survivor>();

  holdsUp({ epoch }: Pick<Domain, "epoch">): boolean {
    for (const survivor of this.byDigest.values()) if (survivor.epoch === epoch) return true;
    return false;
  }

  get isEmpty(): boolean {
    return this.byDigest.size === 0;
  }

  get isDisputed(): boolean {
    return [...this.byDigest.values()].some(isDisputed);
  }

  requestIds(): RequestId[] {
    return [...this.byDigest.values()].flatMap(({ names }) => names.map(({ requestId }) => requestId));
  }
}

/** What this file needs of the regulator. */
interface SurvivorContext extends LeasesContext {
  readonly lifecycle: { readonly survivors: Survivors; readonly shortcut: Shortcut };
  readonly attribution: Pick<AttributionState, "fates">;
  readonly logs: RequestLogs;
}

export function noteSurvivors(
  regulator: SurvivorContext,
  { clusters, epoch, survivors }: Extract<Decision, { kind: "settled" }>,
): void {
  const { byDigest } = regulator.lifecycle.survivors;
  for (const [digest, { cluster }] of byDigest) if (inRanges(clusters, cluster)) byDigest.delete(digest);
  const overdueAt = regulator.step.now + OVERDUE_MS;
  const { fates } = regulator.attribution;
  for (const name of survivors) {
    const survivor: Survivor = byDigest.get(name.digest) ?? {
      epoch,
      cluster: clusters[0]?.from ?? 0,
      names: [],
      objections: new Map(),
      testers: new Set(),
      overdueAt,
      askAt: overdueAt,
    };
    survivor.names.push(name);
    byDigest.set(name.digest, survivor);
    // An earlier regulator may have released some replies of the batch and not others. Only a write has no other source.
    const answered = regulator.logs.verified(name.requestId);
    if (answered?.readOnly) fates.maybeReleased(name.digest);
    else if (answered) fates.released(name.digest, name.requestId);
  }
  // A member asks about a batch by its first request, which need not be an answered one.
  for (const { digest, requestId } of survivors) if (fates.isSurelyReleased(digest)) fates.released(digest, requestId);
}

/** Asks all members to test the overdue survivors. In the basic profile the members ask for a tester themselves. */
export function askAboutSurvivors(regulator: SurvivorContext): void {
  const { now } = regulator.step;
  for (const survivor of regulator.lifecycle.survivors.byDigest.values()) {
    const domain = regulator.leases.placement.domainOf(survivor.cluster);
    if (now < survivor.askAt || !isUsable(regulator, domain)) continue;
    survivor.askAt = now + ASK_AGAIN_MS;
    for (const member of domain.members)
      for (const { requestId, attempt } of survivor.names)
        askMember(regulator, member, { requestId, attempt, test: true, reply: false, escalate: false });
    // The others wait for the first, so one at a time is enough.
    for (const other of regulator.lifecycle.survivors.byDigest.values())
      if (other.epoch === survivor.epoch) other.askAt = survivor.askAt;
  }
}

/**
 * This process dispatched nothing before the older survivors were decided. So if it has dispatched one of these requests,
 * the batch is of its own time, and no earlier regulator can have released a reply from it.
 */
const isOwn = ({ logs }: SurvivorContext, { names }: Survivor): boolean =>
  names.some(({ requestId }) => logs.pending(requestId)?.current?.dispatch !== undefined);

/** The members whose verdict is missing for a disputed survivor that an earlier regulator may have released. */
export function decidingTesters(regulator: SurvivorContext): ServerName[] {
  if (regulator.wanted?.profile === "basic") return [];
  return [...regulator.lifecycle.survivors.byDigest.values()]
    .filter((survivor) => isDisputed(survivor) && !isOwn(regulator, survivor))
    .flatMap(({ cluster, testers }) =>
      regulator.leases.placement.domainOf(cluster).members.filter((member) => !testers.has(member)),
    );
}

/** Counts a verdict on an entry of a survivor, and has the batch aborted once enough testers object to one entry. */
export function onSurvivorVerdict(
  regulator: SurvivorContext,
  tester: ServerName,
  { changeDigest, requestId, verdict, isDoubted }: Pick<Answer, "changeDigest" | "requestId" | "verdict" | "isDoubted">,
): void {
  const survivor = regulator.lifecycle.survivors.byDigest.get(changeDigest);
  const name = survivor?.names.find((each) => each.requestId === requestId);
  const { wanted } = regulator;
  const isBasic = wanted?.profile === "basic";
  // Acceptance test servers give no verdict while the members differ over a leak.
  if (!survivor || !name || !wanted || !(verdict || (isBasic && isDoubted))) return;
  const objections = survivor.objections.get(requestId) ?? new Set();
  survivor.objections.set(requestId, objections);
  survivor.testers.add(tester);
  if (verdict?.kind === "pass") objections.delete(tester);
  else objections.add(tester);
  const domain = regulator.leases.placement.domainOf(survivor.cluster);
  const objects = (server: ServerName): boolean => objections.has(server);
  const count = (isBasic ? wanted.acceptanceTestServers : domain.members).filter(objects).length;
  const isLate = regulator.step.now >= survivor.overdueAt + DISPUTE_MS;
  const isDeadlocked = isLate && (isOwn(regulator, survivor) || isShortcutSuspended(regulator));
  const needed = weakQuorum(isBasic ? (wanted.acceptanceFaultsTolerated ?? 0) : domain.faultsTolerated);
  if (count < needed && !(isDeadlocked && (count > 0 || domain.members.some(objects)))) return;
  if (regulator.step.now < survivor.overdueAt || domain.epoch !== survivor.epoch) return;
  // An earlier regulator may have released a disputed batch, which only the masters can rule out.
  const isCertain = count >= needed || isOwn(regulator, survivor);
  const invalid = isCertain ? name : { ...name, ifUnreleased: true as const };
  const { fates } = regulator.attribution;
  if (isCertain ? fates.invalidate(changeDigest) : fates.holdBack(changeDigest))
    requestEpochChange(regulator, domain, "a surviving batch failed its acceptance test", { invalid });
}
