/**
 * Computes the effects of an administrator's decision as data, without changing the regulator. The preview describes
 * the plan and the command executes the same plan (`commands.ts`), so they cannot disagree.
 *
 *   release  lifts the requests' blocks. If the signature came from one of them and no request with that payload stays
 *            confirmed, it also removes the signature and lifts the blocks that the signature caused.
 *   reject   ends the holds, and leaves blocks and signatures as they are.
 *   confirm  also adds the missing blocks and signature.
 *   reopen   undoes a release: restores the blocks and the signature that the quarantine had created.
 *   unblock  lifts every block on one name.
 */
import {
  anonymousPrincipal,
  isDrill,
  isSystemPrincipal,
  REPAIR_OPERATION,
  type RequestId,
  type Resend,
  type ReviewDecision,
  type ReviewEffects,
  type SenderEffect,
} from "@redoubt/shared";
import { digestText } from "../digests.ts";
import {
  type Block,
  blockFor,
  earnsSignature,
  isAddressExempt,
  isAddressShared,
  isClientExempt,
  type MalformedSignature,
  type Quarantine,
  signatureFor,
  type Unblock,
} from "./attribution/index.ts";
import { findAccess } from "./leases/index.ts";
import { type HeldEntry, type MalformedEntry, nameOfSent, RERUN_KEY_PREFIX, requestIdOf } from "./logs/index.ts";
import type { RegulatorState } from "./state.ts";

const SENDERS_LISTED_MAX = 2_000;

export interface ReviewPlan {
  /** The named requests that are in L1, in the order in which they arrived. */
  readonly entries: readonly MalformedEntry[];
  readonly evicted: readonly RequestId[];
  readonly skipped: readonly RequestId[];
  readonly blocks: Block[];
  readonly unblocks: Unblock[];
  readonly learned: MalformedSignature[];
  readonly revoked: MalformedSignature[];
  /** IDs of learned signatures. */
  readonly withdrawn: string[];
  readonly rejected: HeldEntry[];
  /** In the order of their execution. A held request runs under its own ID. */
  readonly runs: { readonly entry: MalformedEntry; readonly runsAs: RequestId }[];
}

export function planReview(regulator: RegulatorState, decision: ReviewDecision): ReviewPlan {
  const { logs } = regulator;
  const named = decision.kind === "unblock" ? [] : [...new Set(decision.requestIds)];
  const plan: ReviewPlan = {
    entries: byArrival(regulator, named),
    evicted: named.filter((requestId) => logs.which(requestId) === undefined),
    skipped: named.filter((requestId) => (logs.which(requestId) ?? "L1") !== "L1"),
    blocks: [],
    unblocks: [],
    learned: [],
    revoked: [],
    withdrawn: [],
    rejected: [],
    runs: [],
  };
  if (decision.kind === "unblock") {
    const { kind: _kind, ...names } = decision;
    plan.unblocks.push(names);
  } else if (decision.kind === "release") planRelease(regulator, plan, decision.rerun);
  else if (decision.kind === "reopen") planReopen(regulator, plan);
  else {
    if (decision.kind === "confirm") planSanctions(regulator, plan, plan.entries);
    plan.rejected.push(...stillHeld(regulator, plan.entries));
  }
  return plan;
}

const arrivalOf = ({ hold, at }: MalformedEntry): number => hold?.admittedAt ?? at;

/** Requests of the same millisecond keep their order in the log. */
function byArrival({ logs }: RegulatorState, requestIds: readonly RequestId[]): MalformedEntry[] {
  const named = new Set(requestIds);
  return [...logs.allMalformed(), ...logs.held.all()]
    .filter(({ requestId }) => named.has(requestId))
    .sort((one, other) => arrivalOf(one) - arrivalOf(other));
}

const stillHeld = ({ logs }: RegulatorState, entries: readonly MalformedEntry[]): HeldEntry[] =>
  entries.flatMap(({ requestId }) => logs.held.get(requestId) ?? []).filter(({ isEnding }) => !isEnding);

type Payload = Pick<MalformedEntry, "operation" | "inputDigest">;
const payloadOf = ({ operation, inputDigest }: Payload): string => `${operation} ${inputDigest}`;
const distinctPayloads = <Each extends Payload>(all: readonly Each[]): Each[] => [
  ...new Map(all.toReversed().map((each) => [payloadOf(each), each])).values(),
];

/** The entries of L1 that the decision does not name and that have one of these payloads. */
function othersWith({ logs }: RegulatorState, plan: ReviewPlan, payloads: readonly Payload[]): MalformedEntry[] {
  const wanted = new Set(payloads.map(payloadOf));
  const named = new Set(plan.entries.map(({ requestId }) => requestId));
  return [...logs.allMalformed(), ...logs.held.all()].filter(
    (entry) => !named.has(entry.requestId) && wanted.has(payloadOf(entry)),
  );
}

function planRelease(regulator: RegulatorState, plan: ReviewPlan, rerun: boolean): void {
  const { logs } = regulator;
  const { quarantine } = regulator.attribution;
  const lifted = new Set([...plan.entries.map(({ requestId }) => requestId), ...plan.evicted]);
  for (const { id, requestId } of regulator.learning.signatures.all())
    if (lifted.has(requestId)) plan.withdrawn.push(id);
  const signatures = distinctPayloads([
    ...plan.entries.flatMap((entry) => quarantine.match(entry) ?? []),
    ...plan.evicted.flatMap((requestId) => quarantine.signaturesOf(requestId)),
  ]);
  const others = othersWith(regulator, plan, signatures);
  const confirmed = new Set(others.filter(({ review }) => review === "confirmed").map(payloadOf));
  for (const signature of signatures) {
    const source = logs.malformed(signature.requestId);
    const isSourceReleased = !source || source.review === "released" || lifted.has(source.requestId);
    if (isSourceReleased && !confirmed.has(payloadOf(signature))) plan.revoked.push(signature);
  }
  const revoked = new Set(plan.revoked.map(payloadOf));
  for (const other of others)
    if (other.signature !== undefined && revoked.has(payloadOf(other))) lifted.add(other.requestId);
  plan.unblocks.push(...quarantine.blocksOfAll(lifted).values());
  for (const entry of plan.entries)
    if (stillHeld(regulator, [entry]).length > 0) plan.runs.push({ entry, runsAs: entry.requestId });
    else if (rerun) planRerun(regulator, plan, entry);
}

/** The new request's ID derives from the old one's, so it takes effect at most once even if the command is repeated. */
function planRerun(regulator: RegulatorState, plan: ReviewPlan, entry: MalformedEntry): void {
  const { logs, application } = regulator;
  const { requestId, clientId, operation, inputText, inputDigest } = entry;
  // A held request that is being rejected is not rerun: the masters may not have closed its ID yet.
  if (logs.held.get(requestId) || isDrill(entry)) return;
  // A reviewer cannot authorise a repair.
  if (operation === REPAIR_OPERATION) return;
  // The active version may have narrowed its input to keep this very request out.
  if (!application.operationOf(operation) || application.validate(operation, inputText).length > 0) return;
  const idOf = (key: string): RequestId | undefined =>
    requestIdOf(regulator, { clientId, key, operation, inputDigest });
  const runsAs = idOf(logs.laterRuns.keyOfRun(entry));
  // Release 0.3.0 derived the key from the request's ID alone.
  const earlierId = idOf(RERUN_KEY_PREFIX + requestId);
  const hasRun = logs.laterRuns.latest(requestId) !== requestId || (earlierId && logs.which(earlierId));
  if (!runsAs || hasRun || "problem" in findAccess(application, operation, inputText, clientId)) return;
  plan.runs.push({ entry, runsAs });
}

function planReopen(regulator: RegulatorState, plan: ReviewPlan): void {
  const blamed = plan.entries.filter((entry) => entry.review === "released" && entry.blamed && !entry.spared);
  planSanctions(regulator, plan, blamed);
  for (const other of othersWith(regulator, plan, plan.learned))
    if (other.signature !== undefined && other.review === "new" && !other.spared) planBlock(regulator, plan, other);
}

function planSanctions(regulator: RegulatorState, plan: ReviewPlan, entries: readonly MalformedEntry[]): void {
  for (const entry of entries) planBlock(regulator, plan, entry);
  // A request that was executed is a better source than one that a signature stopped.
  const sources = entries.toSorted(
    (one, other) => Number(one.signature !== undefined) - Number(other.signature !== undefined),
  );
  for (const entry of distinctPayloads(sources.filter(earnsSignature)))
    if (!regulator.attribution.quarantine.match(entry)) plan.learned.push(signatureFor(regulator, entry));
}

/** A block that is in force keeps its expiry. */
function planBlock(regulator: RegulatorState, plan: ReviewPlan, entry: MalformedEntry): void {
  if (isSystemPrincipal(entry.clientId)) return;
  const { principal, address, ...cause } = blockFor(regulator, entry, "reviewer");
  const isMissing = (kind: "principal" | "address", name: string): boolean =>
    !regulator.attribution.quarantine.hasCause(kind, name, entry.requestId, regulator.step.wall);
  const names = {
    ...(principal !== undefined && isMissing("principal", principal) ? { principal } : {}),
    ...(address !== undefined && isMissing("address", address) ? { address } : {}),
  };
  if (Object.keys(names).length > 0) plan.blocks.push({ ...names, ...cause });
}

/** Tries the plan on a copy of the regulator's tables, and compares them before and after. */
export function effectsOf(regulator: RegulatorState, plan: ReviewPlan): ReviewEffects {
  const before = regulator.attribution.quarantine;
  const changes = [...plan.blocks, ...plan.unblocks];
  const principals = new Set([
    ...plan.entries.map(({ clientId }) => clientId),
    ...changes.flatMap(({ principal }) => principal ?? []),
  ]);
  const addresses = new Set([...plan.entries, ...changes].flatMap(({ address }) => address ?? []));
  const payloads = distinctPayloads([...plan.entries.map((entry) => signatureFor(regulator, entry)), ...plan.revoked]);
  const after = before.excerpt(principals, addresses, payloads);
  for (const block of plan.blocks) after.block(block);
  for (const unblock of plan.unblocks) after.unblock(unblock);
  for (const signature of plan.learned) after.learn(signature);
  for (const { signature } of plan.revoked) after.revoke(signature);
  const senders = [
    ...senderEffects(regulator, plan, after, "client", principals),
    ...senderEffects(regulator, plan, after, "address", addresses),
  ];
  const resent = resendsOf(regulator, plan);
  const effects = {
    requestIds: [...plan.entries.map(({ requestId }) => requestId), ...plan.evicted],
    skipped: plan.skipped,
    evicted: plan.evicted,
    senders,
    signatures: payloads.map((payload) => ({
      signature: payload.signature,
      operation: payload.operation,
      wasActive: before.match(payload) !== undefined,
      isActive: after.match(payload) !== undefined,
    })),
    runs: plan.runs.map(({ entry, runsAs }) => ({ requestId: entry.requestId, runsAs })),
    rejected: plan.rejected.map(({ requestId }) => requestId),
  };
  const doubled = resent.filter(({ state }) => state !== "quarantined").map(({ requestId }) => requestId);
  return {
    ...effects,
    previewId: digestText(regulator.dependencies.hasher, "review", JSON.stringify([effects, doubled])),
    resent,
    ...(plan.withdrawn.length > 0 ? { withdrawn: plan.withdrawn } : {}),
    senders: senders.slice(0, SENDERS_LISTED_MAX),
    moreSenders: Math.max(0, senders.length - SENDERS_LISTED_MAX),
  };
}

/** For each request that would run, the most advanced later request of its sender with the same operation and input. */
function resendsOf({ logs }: RegulatorState, { runs }: ReviewPlan): Resend[] {
  if (runs.length === 0) return [];
  const pending = new Map([...logs.allPending()].map(({ record }) => [nameOfSent(record), record.requestId]));
  const inOrder = logs.allOfL1().sort((one, other) => arrivalOf(one) - arrivalOf(other));
  const newest = new Map(inOrder.map((entry) => [nameOfSent(entry), entry.requestId]));
  return runs.flatMap(({ entry }): Resend[] => {
    const { requestId } = entry;
    const later = [
      ["succeeded", logs.resends.since(entry, arrivalOf(entry))],
      ["pending", pending.get(nameOfSent(entry))],
      ["quarantined", newest.get(nameOfSent(entry))],
    ] as const;
    for (const [state, as] of later) if (as !== undefined && as !== requestId) return [{ requestId, as, state }];
    return [];
  });
}

function senderEffects(
  regulator: RegulatorState,
  plan: ReviewPlan,
  after: Quarantine,
  kind: SenderEffect["kind"],
  names: ReadonlySet<string>,
): SenderEffect[] {
  const isClient = kind === "client";
  const nameOf = (each: Unblock): string | undefined => (isClient ? each.principal : each.address);
  const isBlockedIn = (table: Quarantine, name: string): boolean =>
    isClient ? table.isPrincipalBlocked(name, regulator.step.wall) : table.isAddressBlocked(name, regulator.step.wall);
  const lifted = new Set(plan.unblocks.map(nameOf));
  const direct = new Set([
    ...plan.entries.map((entry) => (isClient ? entry.clientId : entry.address)),
    ...plan.unblocks.filter(({ requestId }) => requestId === undefined || plan.evicted.includes(requestId)).map(nameOf),
  ]);
  const shared = new Set(
    plan.entries
      .filter((entry) => isAddressShared(regulator, entry, "reviewer"))
      .map(({ address }) => (isClient ? anonymousPrincipal(address) : address)),
  );
  const now = Math.trunc(regulator.step.wall);
  const lengths = new Map(plan.blocks.map((block) => [nameOf(block), (block.until ?? now) - now]));
  return [...names].map((name) => ({
    kind,
    name,
    wasBlocked: isBlockedIn(regulator.attribution.quarantine, name),
    isBlocked: isBlockedIn(after, name),
    blockMs: lengths.get(name) ?? 0,
    losesBlock: lifted.has(name),
    isExempt: isClient ? isClientExempt(regulator, name) : isAddressExempt(regulator, name),
    ...(shared.has(name) ? { isShared: true as const } : {}),
    isIndirect: !direct.has(name),
  }));
}
