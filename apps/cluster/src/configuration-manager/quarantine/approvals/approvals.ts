/** The inbox of the two-person rule. It stores nothing: what was asked is kept with the requests, the repair or the erasure. */
import type { ErasureRow } from "@redoubt/database";
import { choiceText, type RequestId } from "@redoubt/shared";
import { type Actor, AdministrationError } from "../../api/actor.ts";
import type { Erasures } from "../../application/erasure/erasures.ts";
import type { RepairRecord } from "../../application/repairs/repair-store.ts";
import type { Repairs } from "../../application/repairs/repairs.ts";
import type { Quarantine } from "../review/quarantine.ts";
import { toSummary } from "../review/quarantine-item.ts";
import type { ReleaseAsk } from "../review/release-asks.ts";
import { counted, revokedText } from "../review/review-sentences.ts";
import type { BulkDecision } from "../review/types.ts";
import type { Approval, ApprovalAnswer } from "./types.ts";

interface ApprovalsParts {
  readonly quarantine: Pick<Quarantine, "asks" | "decide" | "dropAsk" | "shownTo">;
  readonly repairs: Pick<Repairs, "awaitingApproval" | "approve" | "dropApproval">;
  readonly erasures: Pick<Erasures, "awaitingApproval" | "approve" | "dropApproval">;
}

interface Answering {
  readonly approvalId: string;
  readonly reason: string;
  readonly previewId?: string | undefined;
  readonly insist?: boolean | undefined;
}

export class Approvals {
  readonly #parts: ApprovalsParts;
  /** Gets the answer as soon as it is under way. It resolves with undefined if it is refused. */
  onAnswer: (approvalId: string, ending: Promise<string | undefined>) => void = () => undefined;

  constructor(parts: ApprovalsParts) {
    this.#parts = parts;
  }

  /** Those that are known without the database. */
  get ofHistory(): Approval[] {
    const { repairs, erasures } = this.#parts;
    return [...repairs.awaitingApproval.flatMap(ofRepair), ...erasures.awaitingApproval.map(ofErasure)];
  }

  /** Oldest first. */
  async all(): Promise<Approval[]> {
    const releases = (await this.#parts.quarantine.asks.list()).map(ofRelease);
    return [...releases, ...this.ofHistory].sort((one, other) => one.at.localeCompare(other.at));
  }

  async shownTo(actor: Actor): Promise<Approval[]> {
    const { quarantine } = this.#parts;
    const shown = (await this.all()).map(async (each) =>
      each.kind !== "release" ? each : { ...each, requests: await quarantine.shownTo(actor, each.requests) },
    );
    return Promise.all(shown);
  }

  async answer(outcome: ApprovalAnswer["outcome"], order: Answering, actor: Actor): Promise<ApprovalAnswer> {
    const { approvalId, reason } = order;
    const ask = (await this.#parts.quarantine.asks.list()).find(({ id }) => id === approvalId);
    // Nothing is awaited from here to the call that changes a repair, so that call sees the same request.
    const approval = ask ? ofRelease(ask) : this.ofHistory.find((each) => each.approvalId === approvalId);
    if (!approval)
      throw new AdministrationError("not-found", "approvalId: nothing with this ID awaits approval.", "approvalId");
    checkActor(outcome, approval, actor);
    const endingOf = (done: BulkDecision | null): string =>
      `${outcome} by ${actor.name}${done ? revokedText(done) : ""}`;
    const work =
      outcome === "approved"
        ? this.#approve(approval, order, actor)
        : this.#drop(approval, ask, `${outcome}: ${reason}`, actor);
    this.onAnswer(
      approvalId,
      work.then(
        (done) => `${endingOf(done)}: ${reason}`,
        () => undefined,
      ),
    );
    const repairId = approval.kind === "repair" ? approval.repairId : null;
    const done = await work;
    return {
      approvalId,
      outcome,
      sentence: `${approval.title}: ${endingOf(done)}`,
      jobId: done?.jobId ?? null,
      repairId,
      erasureId: approval.kind === "erasure" ? approval.erasureId : null,
    };
  }

  async #approve(approval: Approval, order: Answering, actor: Actor): Promise<BulkDecision | null> {
    const { quarantine, repairs, erasures } = this.#parts;
    if (approval.kind === "erasure") return erasures.approve(approval.erasureId, actor).then(() => null);
    if (approval.kind === "repair") return repairs.approve(approval.repairId, order.reason, actor).then(() => null);
    const requestIds = approval.requests.map(({ requestId }) => requestId as RequestId);
    return quarantine.decide({ kind: "release", requestIds, rerun: approval.rerun }, order, actor);
  }

  async #drop(approval: Approval, ask: ReleaseAsk | undefined, note: string, actor: Actor): Promise<null> {
    const { quarantine, repairs, erasures } = this.#parts;
    if (approval.kind === "erasure") await erasures.dropApproval(approval.erasureId, `${actor.name} has ${note}`);
    else if (approval.kind === "repair") await repairs.dropApproval(approval.repairId, `${actor.name} has ${note}`);
    else if (ask) await quarantine.dropAsk(ask, note, actor);
    return null;
  }
}

function checkActor(outcome: ApprovalAnswer["outcome"], { by }: Approval, { name, role }: Actor): void {
  if (outcome !== "withdrawn" && by === name)
    throw new AdministrationError("refused", "You asked for this yourself, so you can only withdraw it.");
  if (outcome === "withdrawn" && by !== name && role !== "admin")
    throw new AdministrationError("refused", `Only ${by} or an administrator can withdraw this.`);
}

function ofRelease({ id, by, at, reason, rerun, count, rows }: ReleaseAsk): Approval {
  const runs = rows.filter(({ held }) => held || rerun).length;
  const others = rows.length - runs;
  const parts = [runs > 0 && choiceText("run", runs), others > 0 && choiceText("unblock", others)];
  const details = [
    count > rows.length && `Of the ${count} requests that were named, ${count - rows.length} no longer wait.`,
  ].filter((line) => line !== false);
  const title = parts.filter(Boolean).join("; ");
  return {
    kind: "release",
    approvalId: id,
    title,
    details,
    by,
    at,
    reason,
    rerun: rerun ?? false,
    requests: rows.map(toSummary),
  };
}

const ofErasure = ({ id, title, objectCount, requestedBy, requestedAt, reason }: ErasureRow): Approval => ({
  kind: "erasure",
  approvalId: `erasure-${id}`,
  title,
  details: [`Erases the past values of ${counted(objectCount, "object")} for good. No repair can bring them back.`],
  by: requestedBy,
  at: requestedAt.toISOString(),
  reason,
  erasureId: id,
});

function ofRepair({ id, requested, options, counts, redo, selection }: RepairRecord): Approval[] {
  if (requested === null) return [];
  const details = [
    `${redo ? "Runs again" : "Removes"}: ${selection}.`,
    `Writes new versions of ${counted(counts.objects, "object")}. Requests wait until that is done.`,
    counts.changedOutcomes > 0 && `Changes the outcome of ${counted(counts.changedOutcomes, "request")}.`,
    counts.conflicts > 0 && `Also removes ${counted(counts.conflicts, "conflicting request")}.`,
    counts.revertedAccounts && `Reverts the credentials of ${counted(counts.revertedAccounts, "user")}.`,
    options?.sendNewEffects && `Sends ${counted(counts.newEffects, "new effect")}.`,
    options?.includeLater && "Includes later requests without another review, even if their outcome changes.",
  ].filter((line) => typeof line === "string");
  const approvalId = `repair-${id}-${Date.parse(requested.at).toString(36)}`;
  return [{ kind: "repair", approvalId, title: `Apply repair ${id}`, details, ...requested, repairId: id }];
}
