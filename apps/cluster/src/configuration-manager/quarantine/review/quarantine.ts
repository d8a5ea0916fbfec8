/**
 * Reviews of quarantined requests. It is the regulator's log that keeps a request from running. The regulator previews
 * and applies each decision; the rows here are updated when its events arrive.
 */
import { maskedInputNames, operationTitle, requestTitle } from "@redoubt/application/internal";
import type { ManagerOpening, QuarantineBrief, QuarantineGrouping } from "@redoubt/database";
import { isDecided, type QuarantineState, REVIEW_REQUESTS_MAX, type RequestId } from "@redoubt/shared";
import { type Actor, AdministrationError } from "../../api/actor.ts";
import { isAllowed } from "../../api/permissions.ts";
import { checkPreview } from "../../api/previews.ts";
import type { ApplicationVersions } from "../../application/versions/application-versions.ts";
import type { BaseParts } from "../../links/base-parts.ts";
import type { Signatures } from "../signatures/signatures.ts";
import { type DecisionPlan, type PlanParts, planDecision, underTwoPersonRule } from "./decision-plan.ts";
import { checkedFieldOf } from "./difference.ts";
import { evidenceOf } from "./finding.ts";
import { notFound, Payloads } from "./payloads.ts";
import { type ItemParts, quarantineItem, toSummary } from "./quarantine-item.ts";
import { countsOf, toGroup, undecidedOf } from "./quarantine-lists.ts";
import { maskedInput } from "./quarantine-payload.ts";
import { idsOf, type ReleaseAsk, ReleaseAsks } from "./release-asks.ts";
import { ReviewJobs, type ReviewJobsParts } from "./review-jobs.ts";
import { describeEffects, type RequestDecision } from "./review-sentences.ts";
import { runIdOf } from "./evidence/standing.ts";
import { TwoPersonRule } from "./two-person-rule.ts";
import type {
  BulkDecision,
  QuarantineDecision,
  QuarantineFilter,
  QuarantineGroups,
  QuarantineItem,
  QuarantinePage,
  QuarantineSummary,
  RequestsPreview,
} from "./types.ts";

const CLAIM_MS = 30 * 60_000;
const STATE_AFTER = { release: "released", reject: "rejected", confirm: "confirmed", reopen: "new" } as const;
const NOTE_VERBS = { ...STATE_AFTER, reopen: "reopened" } as const;
const WAITS_FOR_SECOND = "It now awaits a second person with the approver role.";

interface Reasoned {
  readonly reason: string;
  /** The ID of the preview that the user has read. */
  readonly previewId?: string | undefined;
  /** The decision approves this, and is refused if its requests no longer wait for it. */
  readonly approvalId?: string | undefined;
  /** Also run the requests whose senders have lost their access. */
  readonly insist?: boolean | undefined;
}

type ListedPlan = DecisionPlan & Pick<RequestsPreview, "requests">;
type OfOne = Reasoned & { readonly requestId: RequestId };

interface QuarantineParts extends BaseParts<"feed" | "regulator">, ItemParts, PlanParts, ReviewJobsParts {
  readonly applications: ApplicationVersions;
  readonly signatures: Signatures;
  readonly userNames: { of(principals: readonly string[], objects?: readonly string[]): Promise<Map<string, string>> };
}

export class Quarantine {
  readonly jobs: ReviewJobs;
  readonly twoPersonRule: TwoPersonRule;
  readonly asks: ReleaseAsks;
  readonly payloads: Payloads;
  readonly #parts: QuarantineParts;
  /** Requests with a decision in progress. */
  readonly #deciding = new Set<string>();

  constructor(parts: QuarantineParts) {
    this.#parts = parts;
    this.payloads = new Payloads(parts);
    this.jobs = new ReviewJobs(parts);
    this.twoPersonRule = new TwoPersonRule(parts.database);
    this.asks = new ReleaseAsks(parts);
  }

  open(opening: Pick<ManagerOpening, "settings">): void {
    this.twoPersonRule.open(opening);
    void this.jobs.open();
  }

  /** With a payload, the title quotes its values that are not confidential. */
  titleOf(operation: string, payload?: string): string {
    const { contract, applications } = this.#parts;
    if (payload === undefined) return operationTitle(contract, operation);
    return requestTitle(contract, operation, maskedInput(maskedInputNames(applications.contracts, operation), payload));
  }

  /**
   * A title quotes the payload, and a user's name is application data.
   * @param objects that the requests name
   */
  async shownTo<Summary extends QuarantineSummary>(
    { role }: Actor,
    summaries: readonly Summary[],
    objects?: readonly string[],
  ): Promise<Summary[]> {
    const users = isAllowed(role, "end-user.find") ? summaries.map(({ client }) => client) : [];
    const names = await this.#parts.userNames.of(users, objects);
    return summaries.map((summary) => ({
      ...summary,
      title: isAllowed(role, "payload.unmask") ? summary.title : this.titleOf(summary.operation),
      clientName: names.get(summary.client) ?? null,
    }));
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

  /** Each request is a group of its own. Those that wait come first, by their deadline. */
  async queue(filter: Omit<QuarantineFilter, "before">, offset: number): Promise<QuarantineGroups> {
    const [{ rows, total }, counts] = await this.#parts.database.answering((store) =>
      Promise.all([store.openReviews.queue(filter, offset), countsOf(store)]),
    );
    const groups = rows.flatMap((row) => toGroup({ key: row.requestId, rows: [row], total: 1, lastAt: row.at }));
    return { asOf: new Date().toISOString(), groups, total, hasMore: offset + rows.length < total, counts };
  }

  async decidedAmong(requestIds: readonly string[]): Promise<string[]> {
    const rows = await this.#parts.database.answering((store) => store.quarantine.getAll(requestIds));
    return rows.filter(({ state }) => isDecided(state)).map(({ requestId }) => requestId);
  }

  /** Without an actor, it is not for display. */
  async item(requestId: string, actor?: Actor): Promise<QuarantineItem> {
    const row = await this.#parts.database.answering((store) => store.quarantine.get(requestId));
    if (!row) throw notFound();
    const [evidence, consequences, same, offendingFields, release] = await Promise.all([
      quarantineItem(this.#parts, row),
      this.#consequences(row),
      this.payloads.same(row),
      actor && isAllowed(actor.role, "payload.unmask") ? this.payloads.offendingFields(row) : [],
      this.#parts.regulator.preview({ kind: "release", requestIds: idsOf([row]), rerun: false }).catch(() => undefined),
    ]);
    const isSanctioned = row.finding === "attack" || (release?.senders.some(({ losesBlock }) => losesBlock) ?? false);
    const checked = checkedFieldOf(evidenceOf(row)) ?? [];
    const samePayload = actor ? await this.shownTo(actor, same.map(toSummary)) : same.map(toSummary);
    const item = {
      ...evidence,
      consequences,
      isSanctioned,
      samePayload,
      offendingFields: [offendingFields, checked].flat(),
    };
    const objects = item.did.objects.map(({ object }) => object);
    return (actor && (await this.shownTo(actor, [item], objects))[0]) ?? item;
  }

  /** The evidence stays readable while the regulator is down. */
  async #consequences(row: QuarantineBrief): Promise<QuarantineItem["consequences"]> {
    const requestIds = [row.requestId as RequestId];
    const sentencesOf = async (decision: RequestDecision): Promise<string[]> => {
      if (obstacleTo(decision, row) !== undefined) return [];
      try {
        const { warnings, effects } = await planDecision(
          this.#parts,
          { decision, rows: [row], needsApproval: false },
          false,
        );
        return [...warnings, ...describeEffects(decision, effects).sentences];
      } catch (error) {
        if (error instanceof AdministrationError) return [`No preview is available. ${error.message}`];
        throw error;
      }
    };
    const [release, rerun, reject, confirm, reopen] = await Promise.all([
      sentencesOf({ kind: "release", requestIds, rerun: false }),
      sentencesOf({ kind: "release", requestIds, rerun: true }),
      sentencesOf({ kind: "reject", requestIds }),
      sentencesOf({ kind: "confirm", requestIds }),
      sentencesOf({ kind: "reopen", requestIds }),
    ]);
    const nothing =
      row.held && row.expiresAt
        ? `It is held until ${row.expiresAt.toISOString()} and then rejected. Nothing is released automatically.`
        : "It stays quarantined. Nothing is released automatically.";
    return {
      release,
      rerun: rerun.filter((each) => !release.includes(each)),
      reject,
      confirm,
      reopen,
      nothing: [nothing],
    };
  }

  async claim(requestId: string, actor: Actor): Promise<QuarantineDecision> {
    const claimedUntil = new Date(Date.now() + CLAIM_MS);
    const { database, feed } = this.#parts;
    const change = { to: "claimed", reviewer: actor.name, claimedUntil } as const;
    const previous = await database.answering((store) => store.quarantine.get(requestId));
    const changed = await database.answering((store) =>
      store.quarantine.transition(requestId, ["new", "claimed"], change),
    );
    if (!changed.ok) {
      if (changed.error.code === "not-found") throw notFound();
      throw new AdministrationError("conflict", `This request is already ${changed.error.current.state}.`);
    }
    const [from, by] = [(previous?.state ?? "new") as QuarantineState, actor.name.slice(0, 200)];
    void feed.record({ kind: "quarantine.changed", severity: "info", requestId, from, to: "claimed", by });
    const effects = ["You have claimed this request for 30 minutes; others see that."];
    const former = previous && toSummary(previous).claimedBy;
    if (former && former !== actor.name) effects.push(`This replaces the claim of ${former}.`);
    return { requestId, state: "claimed", rerunRequestId: null, effects };
  }

  /** Returns the requests that this reviewer has claimed to the others. */
  async dropClaims(reviewer: string, { name: by }: Actor): Promise<void> {
    const { database, feed } = this.#parts;
    for (const requestId of await database.answering((store) => store.openReviews.dropClaims(reviewer)))
      void feed.record({ kind: "quarantine.changed", severity: "info", requestId, from: "claimed", to: "new", by });
  }

  /** Changes nothing. */
  async preview(wanted: RequestDecision, actor: Actor, insist = false): Promise<RequestsPreview> {
    const plan = await this.#plan(wanted, actor, insist);
    const preview = previewOf(plan);
    if (!plan.needsApproval) return preview;
    return { ...preview, needsApproval: true, sentences: [...preview.sentences, "An approver must agree first."] };
  }

  /** Applies to all requests of its plan or to none. Resolves once the regulator has applied it and it is recorded. */
  decide(wanted: RequestDecision, order: Reasoned, actor: Actor): Promise<BulkDecision> {
    const { reason, previewId, approvalId, insist = false } = order;
    const { regulator, database } = this.#parts;
    const { requestIds, kind } = wanted;
    return this.#exclusively(requestIds, async () => {
      if (approvalId !== undefined) await this.#checkWaiting(approvalId, requestIds);
      const plan = await this.#plan(wanted, actor, insist);
      const { decision, rows, warnings } = plan;
      checkPreview(previewId, plan.previewId);
      if (rows.length === 0) throw new AdministrationError("refused", [...warnings, ALL_SKIPPED].join(" "));
      if (decision.kind === "release" && plan.needsApproval) {
        await this.asks.add(rows, decision.rerun, reason, actor);
        const none = { senders: [], moreSenders: 0, signatures: [], runs: [], jobId: null };
        return { ...previewOf(plan), ...none, sentences: [...warnings, WAITS_FOR_SECOND], state: "waiting-second" };
      }
      const guard = previewId === undefined ? undefined : plan.effects.previewId;
      const effects = await regulator.decide(decision, actor.name, guard);
      if (effects.requestIds.length === 0) throw new AdministrationError("conflict", ALREADY_RUN);
      // The decision is in force now, so a slow database must not turn it into an error.
      const note = { at: new Date(), by: actor.name, text: `${NOTE_VERBS[kind]}: ${reason}` };
      const jobId = await this.jobs.start(kind, actor.name, effects, plan.revoked);
      await database.persistently((store) => store.quarantine.addNote(effects.requestIds, note));
      return { ...previewOf({ ...plan, effects }), state: STATE_AFTER[kind], jobId };
    });
  }

  /** Declines or withdraws it. */
  dropAsk(ask: ReleaseAsk, note: string, actor: Actor): Promise<void> {
    return this.#exclusively(idsOf(ask.rows), async () => {
      await this.#checkWaiting(ask.id, idsOf(ask.rows));
      await this.asks.drop(ask, note, actor);
    });
  }

  async #checkWaiting(approvalId: string, requestIds: readonly string[]): Promise<void> {
    const [ask] = await this.asks.list(requestIds);
    if (ask?.id !== approvalId || ask.rows.length !== requestIds.length)
      throw new AdministrationError("conflict", "What was asked has changed meanwhile. Review it again.");
  }

  async #exclusively<Result>(requestIds: readonly string[], work: () => Promise<Result>): Promise<Result> {
    if (requestIds.some((requestId) => this.#deciding.has(requestId)))
      throw new AdministrationError("conflict", "A decision on this request is in progress; try again in a moment.");
    for (const requestId of requestIds) this.#deciding.add(requestId);
    try {
      return await work();
    } finally {
      for (const requestId of requestIds) this.#deciding.delete(requestId);
    }
  }

  async #plan(wanted: RequestDecision, actor: Actor, insist: boolean): Promise<ListedPlan> {
    const rows = await this.#decidable(wanted);
    const ruled = await underTwoPersonRule({ staff: this.#parts.staff, asks: this.asks }, wanted, rows, actor);
    const requests = await this.shownTo(actor, ruled.rows.map(toSummary));
    return { ...(await planDecision(this.#parts, ruled, insist)), requests };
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
}

const ALL_SKIPPED = "Nothing was done. To run such a request anyway, insist on it (--insist).";
const ALREADY_RUN = "This held request was released and has run, which cannot be undone. Block its client instead.";

/** Why this decision is not allowed for this request; undefined if it is allowed. */
function obstacleTo({ kind }: RequestDecision, row: QuarantineBrief): string | undefined {
  if (!isDecided(row.state)) return kind === "reopen" ? "This request has no decision to reopen." : undefined;
  const hasRun = runIdOf(row) === row.requestId;
  if (kind === "reopen") return hasRun ? ALREADY_RUN : undefined;
  const by = row.decidedBy === null ? "" : ` by ${row.decidedBy}`;
  return `This request was already ${row.state}${by}; a decision is taken once${hasRun ? "" : ", unless it is reopened"}.`;
}

function previewOf({ decision, effects, warnings, previewId, requests, revoked }: ListedPlan): RequestsPreview {
  const sentences = [...warnings, ...describeEffects(decision, effects).sentences];
  return { ...effects, previewId, sentences, requests, revoked };
}
