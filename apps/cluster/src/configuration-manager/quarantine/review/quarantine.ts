/**
 * Reviews of quarantined requests. It is the regulator's log that keeps a request from running. The regulator previews
 * and applies each decision; the rows here are updated when its events arrive.
 */
import { operationTitle, requestTitle } from "@redoubt/application";
import type {
  ManagerOpening,
  ManagerStore,
  QuarantineBrief,
  QuarantineGrouping,
  QuarantineGroupRows,
} from "@redoubt/database";
import {
  type Finding,
  findings,
  type QuarantineState,
  quarantineStates,
  type RequestId,
  REVIEW_REQUESTS_MAX,
} from "@redoubt/shared";
import { type Actor, AdministrationError } from "../../api/actor.ts";
import { isAllowed } from "../../api/permissions.ts";
import type { ApplicationVersions } from "../../application/versions/application-versions.ts";
import type { BaseParts } from "../../links/base-parts.ts";
import type { Signatures } from "../signatures/signatures.ts";
import { classify } from "./finding.ts";
import { type ItemParts, quarantineItem, toSummary } from "./quarantine-item.ts";
import { confidentialNames, maskedInput, maskPayload } from "./quarantine-payload.ts";
import { markGuiltyFields } from "./reduced-attack.ts";
import { decideRelease } from "./release-policy.ts";
import { ReviewJobs, type ReviewJobsParts } from "./review-jobs.ts";
import { describeEffects, type RequestDecision } from "./review-sentences.ts";
import { TwoPersonRule } from "./two-person-rule.ts";
import type {
  BulkDecision,
  DecisionPreview,
  QuarantineDecision,
  QuarantineFilter,
  QuarantineGroup,
  QuarantineGroups,
  QuarantineItem,
  QuarantinePage,
  QuarantinePayload,
  QuarantineSummary,
} from "./types.ts";

const CLAIM_MS = 30 * 60_000;
const UNDECIDED: readonly QuarantineState[] = ["new", "claimed", "waiting-second"];
const DECIDED = quarantineStates.filter((state) => !UNDECIDED.includes(state));
const STATE_AFTER = { release: "released", confirm: "confirmed", reopen: "new" } as const;
const NOTE_VERBS = { release: "released", confirm: "confirmed", reopen: "reopened" } as const;
const WAITS_FOR_SECOND = "Nothing is released yet: a second person with the approver role must agree.";

interface Reasoned {
  readonly reason: string;
  /** The ID of the preview that the user has read. */
  readonly previewId?: string | undefined;
}

type OfOne = Reasoned & { readonly requestId: RequestId };

interface QuarantineParts extends BaseParts<"feed" | "regulator">, ItemParts, ReviewJobsParts {
  readonly applications: ApplicationVersions;
  readonly signatures: Signatures;
}

export class Quarantine {
  readonly jobs: ReviewJobs;
  readonly twoPersonRule: TwoPersonRule;
  readonly #parts: QuarantineParts;
  /** Requests with a decision in progress. */
  readonly #deciding = new Set<string>();

  constructor(parts: QuarantineParts) {
    this.#parts = parts;
    this.jobs = new ReviewJobs(parts);
    this.twoPersonRule = new TwoPersonRule(parts.database);
  }

  open(opening: Pick<ManagerOpening, "settings">): void {
    this.twoPersonRule.open(opening);
    void this.jobs.open();
    void this.#parts.database.persistently(classifyOlderRows);
  }

  /** With a payload, the title quotes its values that are not confidential. */
  titleOf(operation: string, payload?: string): string {
    const { contract, applications } = this.#parts;
    if (payload === undefined) return operationTitle(contract, operation);
    return requestTitle(contract, operation, maskedInput(applications.contracts, payload));
  }

  /** A title quotes the payload. */
  shownTo<Summary extends QuarantineSummary>({ role }: Actor, summary: Summary): Summary {
    if (isAllowed(role, "payload.unmask")) return summary;
    return { ...summary, title: this.titleOf(summary.operation) };
  }

  async list(filter: QuarantineFilter): Promise<QuarantinePage> {
    return this.#parts.database.answering(async (store) => {
      const before = filter.before === undefined ? undefined : (await store.quarantine.get(filter.before))?.at;
      const [{ items, total }, counts, undecided] = await Promise.all([
        store.quarantine.list({ ...filter, before }),
        countsOf(store),
        undecidedOf(store),
      ]);
      return { asOf: new Date().toISOString(), items: items.map(toSummary), total, undecided, counts };
    });
  }

  /** `limit` counts groups. */
  async groups(filter: Omit<QuarantineFilter, "before">, by: QuarantineGrouping): Promise<QuarantineGroups> {
    const [{ groups, total, hasMore }, counts] = await this.#parts.database.answering((store) =>
      Promise.all([store.quarantine.groups(filter, REVIEW_REQUESTS_MAX, by), countsOf(store)]),
    );
    return { asOf: new Date().toISOString(), groups: groups.flatMap(toGroup), total, hasMore, counts };
  }

  async item(requestId: string): Promise<QuarantineItem> {
    const row = await this.#parts.database.answering((store) => store.quarantine.get(requestId));
    if (!row) throw notFound();
    const [evidence, consequences, same] = await Promise.all([
      quarantineItem(this.#parts, row),
      this.#consequences(row),
      this.#samePayload(row),
    ]);
    return { ...evidence, consequences, samePayload: same.map(toSummary) };
  }

  async #samePayload(row: QuarantineBrief): Promise<QuarantineBrief[]> {
    const { payloadKey } = row;
    if (payloadKey === null) return [row];
    const found = await this.#parts.database.answering((store) =>
      Promise.all(
        [UNDECIDED, DECIDED].map((states) =>
          store.quarantine.oldest({ payloadKey, states, limit: REVIEW_REQUESTS_MAX }),
        ),
      ),
    );
    const others = found.flat().filter(({ requestId }) => requestId !== row.requestId);
    return [row, ...others].slice(0, REVIEW_REQUESTS_MAX).sort((one, other) => one.at.getTime() - other.at.getTime());
  }

  /** The evidence stays readable while the regulator is down. */
  async #consequences(row: QuarantineBrief): Promise<QuarantineItem["consequences"]> {
    const requestIds = [row.requestId as RequestId];
    const sentencesOf = async (decision: RequestDecision): Promise<string[]> => {
      if (obstacleTo(decision, row) !== undefined) return [];
      try {
        return describeEffects(decision, await this.#parts.regulator.preview(decision)).sentences;
      } catch (error) {
        if (error instanceof AdministrationError) return [`No preview is available. ${error.message}`];
        throw error;
      }
    };
    const [release, rerun, confirm, reopen] = await Promise.all([
      sentencesOf({ kind: "release", requestIds, rerun: false }),
      sentencesOf({ kind: "release", requestIds, rerun: true }),
      sentencesOf({ kind: "confirm", requestIds }),
      sentencesOf({ kind: "reopen", requestIds }),
    ]);
    const nothing =
      row.held && row.expiresAt
        ? `It is held until ${row.expiresAt.toISOString()} and then rejected. Nothing is released automatically.`
        : "It stays quarantined. Nothing is released automatically.";
    return { release, rerun: rerun.filter((each) => !release.includes(each)), confirm, reopen, nothing: [nothing] };
  }

  async payload({ requestId, unmask }: { requestId: string; unmask: boolean }): Promise<QuarantinePayload> {
    const [row, payload] = await this.#parts.database.answering(({ quarantine }) =>
      Promise.all([quarantine.get(requestId), quarantine.payload(requestId)]),
    );
    if (!row) throw notFound();
    if (!payload) throw new AdministrationError("not-found", "Retention has erased its payload.", "requestId");
    const { contracts } = this.#parts.applications;
    const reduced = await this.#reduced(row, unmask ? new Set() : confidentialNames(contracts));
    return { ...maskPayload(contracts, requestId, Buffer.from(payload).toString("utf8"), unmask), reduced };
  }

  /** The first request with this payload is the one that was learned from. The payload stays readable without it. */
  async #reduced(row: QuarantineBrief, confidential: ReadonlySet<string>): Promise<QuarantinePayload["reduced"]> {
    const [first = row] = await this.#samePayload(row);
    try {
      const { reducedInput = null, guilty = [] } =
        (await this.#parts.signatures.learning(first.requestId as RequestId)) ?? {};
      return reducedInput === null ? null : markGuiltyFields({ reducedInput, guilty }, confidential);
    } catch (error) {
      if (error instanceof AdministrationError) return null;
      throw error;
    }
  }

  async claim(requestId: string, actor: Actor): Promise<QuarantineDecision> {
    const claimedUntil = new Date(Date.now() + CLAIM_MS);
    await this.#transition(requestId, ["new", "claimed"], actor, { to: "claimed", reviewer: actor.name, claimedUntil });
    const effects = ["You have claimed this request for 30 minutes; others see that."];
    return { requestId, state: "claimed", rerunRequestId: null, effects };
  }

  /** Only records that a second person must decide; nothing is released. */
  async requestRelease({ requestId, reason }: OfOne, actor: Actor): Promise<QuarantineDecision> {
    await this.#transition(requestId, UNDECIDED, actor, { to: "waiting-second", releaseRequestedBy: actor.name });
    await this.#addNote([requestId], actor, `asks for release: ${reason}`);
    return { requestId, state: "waiting-second", rerunRequestId: null, effects: [WAITS_FOR_SECOND] };
  }

  /** Changes nothing. It fails where the decision itself would. */
  async preview(decision: RequestDecision, actor: Actor): Promise<DecisionPreview> {
    const rows = await this.#decidable(decision);
    const preview = describeEffects(decision, await this.#parts.regulator.preview(decision));
    if (needingSecond(decision, rows, actor).length === 0) return preview;
    const first = "This only requests the release. Once a second person with the approver role agrees, it does this:";
    return { ...preview, sentences: [first, ...preview.sentences] };
  }

  /** Applies to all of the requests or none. Resolves once the regulator has applied it and it is recorded. */
  async decide(decision: RequestDecision, { reason, previewId }: Reasoned, actor: Actor): Promise<BulkDecision> {
    const { requestIds, kind } = decision;
    if (requestIds.some((requestId) => this.#deciding.has(requestId)))
      throw new AdministrationError("conflict", "A decision on this request is in progress; try again in a moment.");
    for (const requestId of requestIds) this.#deciding.add(requestId);
    try {
      const waiting = needingSecond(decision, await this.#decidable(decision), actor);
      if (waiting.length > 0) return await this.#requestReleases(decision, waiting, reason, actor);
      const effects = await this.#parts.regulator.decide(decision, actor.name, previewId);
      if (effects.requestIds.length === 0) throw new AdministrationError("conflict", ALREADY_RUN);
      // The decision is in force now, so a slow database must not turn it into an error.
      const note = { at: new Date(), by: actor.name, text: `${NOTE_VERBS[kind]}: ${reason}` };
      const jobId = await this.jobs.start(kind, actor.name, effects);
      await this.#parts.database.persistently((store) => store.quarantine.addNote(effects.requestIds, note));
      return { ...describeEffects(decision, effects), state: STATE_AFTER[kind], jobId };
    } finally {
      for (const requestId of requestIds) this.#deciding.delete(requestId);
    }
  }

  async #requestReleases(
    decision: RequestDecision,
    requestIds: RequestId[],
    reason: string,
    actor: Actor,
  ): Promise<BulkDecision> {
    const effects = await this.#parts.regulator.preview(decision);
    for (const requestId of requestIds) await this.requestRelease({ requestId, reason }, actor);
    const none = { senders: [], moreSenders: 0, signatures: [], runs: [] };
    return { ...effects, ...none, requestIds, sentences: [WAITS_FOR_SECOND], state: "waiting-second", jobId: null };
  }

  release(order: OfOne & { readonly rerun: boolean }, actor: Actor): Promise<BulkDecision> {
    return this.decide({ kind: "release", requestIds: [order.requestId], rerun: order.rerun }, order, actor);
  }

  confirm(order: OfOne, actor: Actor): Promise<BulkDecision> {
    return this.decide({ kind: "confirm", requestIds: [order.requestId] }, order, actor);
  }

  reopen(order: OfOne, actor: Actor): Promise<BulkDecision> {
    return this.decide({ kind: "reopen", requestIds: [order.requestId] }, order, actor);
  }

  async #decidable(decision: RequestDecision): Promise<QuarantineBrief[]> {
    const rows = await this.#parts.database.answering((store) => store.quarantine.getAll(decision.requestIds));
    if (rows.length < new Set(decision.requestIds).size) throw notFound();
    for (const row of rows) {
      const obstacle = obstacleTo(decision, row);
      if (obstacle === undefined) continue;
      throw new AdministrationError(
        "conflict",
        rows.length === 1 ? obstacle : `${row.requestId.slice(0, 12)}: ${obstacle}`,
      );
    }
    return rows;
  }

  async #addNote(requestIds: readonly string[], actor: Actor, text: string): Promise<void> {
    const note = { at: new Date(), by: actor.name, text };
    await this.#parts.database.answering((store) => store.quarantine.addNote(requestIds, note));
  }

  async #transition(
    requestId: string,
    from: readonly QuarantineState[],
    actor: Actor,
    change: { to: QuarantineState; reviewer?: string; claimedUntil?: Date; releaseRequestedBy?: string },
  ): Promise<void> {
    const { database, feed } = this.#parts;
    const previous = await database.answering((store) => store.quarantine.get(requestId));
    const changed = await database.answering((store) => store.quarantine.transition(requestId, from, change));
    if (!changed.ok) {
      if (changed.error.code === "not-found") throw notFound();
      throw new AdministrationError("conflict", `This request is already ${changed.error.current.state}.`);
    }
    void feed.record({
      kind: "quarantine.changed",
      severity: "info",
      requestId,
      from: (previous?.state ?? "new") as QuarantineState,
      to: change.to,
      by: actor.name.slice(0, 200),
    });
  }
}

const ALREADY_RUN = "This held request was released and has run, which cannot be undone. Block its client instead.";

const notFound = (): AdministrationError =>
  new AdministrationError("not-found", "No quarantined request has this id.", "requestId");

const isUndecided = ({ state }: QuarantineBrief): boolean => UNDECIDED.includes(state as QuarantineState);

/** Why this decision is not allowed for this request; undefined if it is allowed. */
function obstacleTo({ kind }: RequestDecision, row: QuarantineBrief): string | undefined {
  if (isUndecided(row)) return kind === "reopen" ? "This request has no decision to reopen." : undefined;
  const hasRun = row.held && row.state === "released";
  if (kind === "reopen") return hasRun ? ALREADY_RUN : undefined;
  const by = row.decidedBy === null ? "" : ` by ${row.decidedBy}`;
  return `This request was already ${row.state}${by}; a decision is taken once${hasRun ? "" : ", unless it is reopened"}.`;
}

/** The requests that need a second person's approval for release. Throws if the two-person rule refuses. */
function needingSecond({ kind }: RequestDecision, rows: readonly QuarantineBrief[], actor: Actor): RequestId[] {
  if (kind !== "release") return [];
  return rows.flatMap((row) => {
    const verdict = decideRelease({ ...toSummary(row), who: row }, actor);
    if (verdict.kind === "refuse") throw new AdministrationError("refused", verdict.sentence);
    return verdict.kind === "request-second" ? [row.requestId as RequestId] : [];
  });
}

async function countsOf(store: ManagerStore): Promise<Record<QuarantineState, number>> {
  const counts = await store.quarantine.counts("malformed");
  return Object.fromEntries(quarantineStates.map((state) => [state, counts[state] ?? 0])) as Record<
    QuarantineState,
    number
  >;
}

async function undecidedOf(store: ManagerStore): Promise<Record<Finding, number>> {
  const counts = Object.fromEntries(findings.map((finding) => [finding, 0])) as Record<Finding, number>;
  for (const { finding, count } of await store.quarantine.findings(UNDECIDED))
    counts[(finding as Finding | null) ?? "unproved"] += count;
  return counts;
}

const CLASSIFIED_AT_ONCE = 200;

async function classifyOlderRows({ quarantine }: ManagerStore): Promise<void> {
  for (let count = CLASSIFIED_AT_ONCE; count === CLASSIFIED_AT_ONCE; ) {
    const rows = await quarantine.unclassified(CLASSIFIED_AT_ONCE);
    for (const row of rows) await quarantine.classify(row.requestId, classify(row));
    count = rows.length;
  }
}

function toGroup({ key, rows, total, lastAt }: QuarantineGroupRows): QuarantineGroup[] {
  if (!rows[0]) return [];
  const first = toSummary(rows[0]);
  const states: QuarantineGroup["states"] = {};
  for (const row of rows) states[row.state as QuarantineState] = (states[row.state as QuarantineState] ?? 0) + 1;
  return [
    {
      key,
      payloadKey: first.payloadKey,
      first,
      total,
      requestIds: rows.map(({ requestId }) => requestId),
      undecidedIds: rows.filter(isUndecided).map(({ requestId }) => requestId),
      rejected: rows.filter((row) => isUndecided(row) && !row.held).length,
      findings: [...new Set(rows.map((row) => toSummary(row).finding))],
      clients: [...new Set(rows.map(({ client }) => client ?? "unknown"))],
      hosts: [...new Set(rows.map(({ host }) => host))],
      states,
      signatureId: rows.find(({ signatureId }) => signatureId !== null)?.signatureId ?? null,
      lastAt: lastAt.toISOString(),
    },
  ];
}
