/**
 * The life of erasures (docs/operate/erasure.md).
 *
 *   (awaiting-approval) ──▶ queued ──▶ running ──▶ done
 *            └────────────────┴──▶ cancelled
 */
import type { ErasureRow, ErasureSearch } from "@redoubt/database";
import { serialQueue } from "../../../runtime/async/promises.ts";
import { type Actor, AdministrationError, type AuditTrail } from "../../api/actor.ts";
import { checkPreview, previewIdOf } from "../../api/previews.ts";
import { type DeletionParts, Deletions } from "./deletions.ts";
import { forMasters, orderOf, scopeOf } from "./orders.ts";
import { absentUntil, copiesBetween } from "./outside-copies.ts";
import { newErasureId, OPEN_ERASURES_MAX, Passes, type PassParts, PLANNING } from "./passes.ts";
import { Plans } from "./plans.ts";
import { type Selected, select } from "./selection.ts";
import type {
  ErasureDetails,
  ErasurePreview,
  ErasureReceipt,
  ErasureSchedule,
  ErasureSelection,
  ErasureSummary,
  ErasureTarget,
  WaitingDeletions,
} from "./types.ts";
import { keptUntilDelivered, passEveryMsOf, Waiting } from "./waiting.ts";

/** Entries of each list that a preview or a receipt shows. */
const SHOWN_MAX = 200;

export interface ErasureParts extends PassParts, Omit<DeletionParts, "history" | "clock"> {
  readonly history: PassParts["history"] & DeletionParts["history"];
  readonly needsTwoPersons: () => boolean;
  /** Throws if this user or token may no longer erase. */
  readonly checkAsker: (name: string) => Promise<void>;
}

interface Order {
  readonly selection: ErasureSelection;
  readonly reason: string;
  readonly previewId?: string | undefined;
}

export class Erasures {
  /** Oldest first. */
  awaitingApproval: readonly ErasureRow[] = [];
  readonly #parts: ErasureParts;
  readonly #deletions: Deletions;
  readonly #waiting: Waiting;
  readonly #passes: Passes;
  readonly #plans: Plans;
  /** A second click finds the objects in the first one's erasure. */
  readonly #serially = serialQueue();

  constructor(parts: ErasureParts) {
    this.#parts = parts;
    this.#deletions = new Deletions({ ...parts, clock: parts.jobs.clock });
    this.#plans = new Plans(parts.link);
    this.#waiting = new Waiting(parts);
    this.#passes = new Passes(parts, this.#deletions, this.#waiting);
  }

  /** To be called before administrators are served. */
  async load(): Promise<void> {
    this.awaitingApproval = (await this.#find({ states: ["awaiting-approval"], limit: OPEN_ERASURES_MAX })).reverse();
  }

  start(audit: AuditTrail): void {
    this.#passes.open(audit);
  }

  get schedule(): ErasureSchedule {
    const delayMs = this.#parts.delayMs() || null;
    const since = new Date(this.#parts.since()).toISOString();
    return { delayMs, passEveryMs: delayMs && passEveryMsOf(delayMs), since };
  }

  async waiting(search: { user?: string | undefined; limit: number }): Promise<WaitingDeletions> {
    const { database, delayMs } = this.#parts;
    const problem = await this.#deletions.catchUp().then(
      () => null,
      (error: unknown) => {
        if (!(error instanceof AdministrationError)) throw error;
        return `The latest deletions may be missing. ${error.message}`;
      },
    );
    const total = await database.answering(({ deletions }) => deletions.count());
    return { ...this.schedule, total, deletions: await this.#waiting.list(search, delayMs()), problem };
  }

  async #select(selection: ErasureSelection): Promise<Selected & { previewId: string }> {
    await this.#deletions.catchUp();
    const selected = await select(this.#parts, selection);
    return { ...selected, previewId: previewIdOf(selected.targets) };
  }

  /** The replicas plan it as they would for the order. A quick one leaves that out, so its counts are 0. */
  async preview({ selection, isQuick }: { selection: ErasureSelection; isQuick?: boolean }): Promise<ErasurePreview> {
    const parts = this.#parts;
    const { previewId, kind, title, targets, hasMore, ...selected } = await this.#select(selection);
    const order = forMasters(orderOf([{ id: newErasureId(), kind, targets }]), await parts.holds.users());
    const isPlanned = targets.length > 0 && !isQuick;
    const plan = isPlanned ? await this.#plans.of(order) : undefined;
    if (plan?.held) {
      parts.holds.involve(plan.held);
      return this.preview({ selection });
    }
    const kept = [...selected.kept, ...(plan?.kept ?? []).map(keptUntilDelivered)];
    return {
      previewId,
      title,
      versions: plan?.versions ?? 0,
      requests: plan?.requests ?? 0,
      effects: plan?.effects ?? 0,
      others: plan ? await parts.copies.count(scopeOf(order, plan.requestIds)) : {},
      progress: isPlanned && !plan ? (parts.blockedBy()?.detail ?? PLANNING) : null,
      isPartial: plan?.isComplete === false,
      objectCount: targets.length,
      objects: targets.slice(0, SHOWN_MAX),
      keptCount: kept.length,
      kept: kept.slice(0, SHOWN_MAX),
      hasMore,
      copies: plan ? await copiesBetween(parts, await absentUntil(parts, targets)) : [],
      needsApproval: parts.needsTwoPersons(),
    };
  }

  run(
    { selection, reason, previewId: given }: Order,
    actor: Actor,
  ): Promise<ErasureSummary & Pick<Selected, "kept" | "hasMore">> {
    return this.#serially(async () => {
      const { database, needsTwoPersons, jobs } = this.#parts;
      const { kind, title, targets, kept, hasMore, previewId } = await this.#select(selection);
      if (targets.length === 0)
        throw new AdministrationError("refused", `There is nothing to erase. ${kept.at(-1)?.text ?? ""}`.trim());
      checkPreview(given, previewId);
      const open = await this.#find({ states: ["awaiting-approval", "queued"], limit: OPEN_ERASURES_MAX });
      if (open.length >= OPEN_ERASURES_MAX)
        throw new AdministrationError("refused", `${OPEN_ERASURES_MAX} erasures are unfinished. Wait for them first.`);
      const [id, state] = [newErasureId(), needsTwoPersons() ? "awaiting-approval" : "queued"] as const;
      const erasure = {
        id,
        kind,
        title,
        state,
        reason,
        requestedBy: actor.name,
        requestedAt: new Date(jobs.clock.now()),
      };
      await database.answering(({ erasures }) => erasures.add(erasure, targets));
      if (state === "queued") this.#passes.wake(actor.name);
      else await this.load();
      const left = kept.filter(({ why }) => why !== "erased").slice(0, SHOWN_MAX);
      return { ...this.#summaryOf(await this.#get(id)), kept: left, hasMore };
    });
  }

  /** The inbox has checked that this is a second person. */
  async approve(id: string, { name }: Actor): Promise<void> {
    const { requestedBy } = await this.#get(id);
    await this.#parts.checkAsker(requestedBy);
    await this.#answer(id, { state: "queued", approvedBy: name });
    this.#passes.wake(requestedBy);
  }

  dropApproval(id: string, notice: string): Promise<void> {
    return this.#answer(id, { state: "cancelled", notice, finishedAt: new Date(this.#parts.jobs.clock.now()) });
  }

  #answer(id: string, changes: Partial<ErasureRow>): Promise<void> {
    return this.#serially(async () => {
      const count = await this.#parts.database.answering(({ erasures }) =>
        erasures.update([id], "awaiting-approval", changes),
      );
      await this.load();
      if (count === 0) throw new AdministrationError("conflict", `Erasure ${id} has been answered already.`);
    });
  }

  #find(search: ErasureSearch): Promise<ErasureRow[]> {
    return this.#parts.database.answering(({ erasures }) => erasures.list(search));
  }

  async #get(id: string): Promise<ErasureRow> {
    const [row] = await this.#find({ id, limit: 1 });
    if (!row) throw new AdministrationError("not-found", `id: there is no erasure ${id}.`, "id");
    return row;
  }

  /** Newest first. */
  async list(search: Pick<ErasureSearch, "user" | "after" | "limit">): Promise<ErasureSummary[]> {
    return (await this.#find(search)).map((row) => this.#summaryOf(row));
  }

  async show(id: string): Promise<ErasureDetails> {
    const summary = this.#summaryOf(await this.#get(id));
    const { state, receipt, finishedAt } = summary;
    const objects = await this.objectsOf(id);
    const shown = { ...summary, objects: objects.slice(0, SHOWN_MAX) };
    if (receipt && finishedAt !== null)
      return { ...shown, copies: await copiesBetween(this.#parts, receipt.absentUntil, Date.parse(finishedAt)) };
    if (state !== "awaiting-approval") return { ...shown, copies: [] };
    return { ...shown, copies: await copiesBetween(this.#parts, await absentUntil(this.#parts, objects)) };
  }

  objectsOf(id: string): Promise<ErasureTarget[]> {
    return this.#parts.database.answering(({ erasures }) => erasures.objectsOf(id));
  }

  #summaryOf({ kind: _kind, requestedAt, finishedAt, receipt, ...row }: ErasureRow): ErasureSummary {
    const job = row.state === "queued" || row.state === "running" ? this.#passes.jobs.running[0]?.stored : undefined;
    return {
      ...row,
      jobId: job?.id ?? row.jobId,
      progress: job?.detail ?? null,
      requestedAt: requestedAt.toISOString(),
      finishedAt: finishedAt?.toISOString() ?? null,
      receipt: receipt as ErasureReceipt | null,
    };
  }
}
