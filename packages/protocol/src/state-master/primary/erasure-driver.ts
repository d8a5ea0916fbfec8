/**
 * Has the members plan the manager's erasure order, shows the manager the plan that t+1 of them report, and proposes it
 * once the manager approves it (docs/internals/protocol.md §15).
 */
import {
  type Digest,
  type ErasureMessage,
  type ErasurePlannedMessage,
  type ErasureStatusMessage,
  type ErasureTerms,
  erasedRequestsOf,
  readErasurePlan,
  type ServerName,
} from "@redoubt/shared";
import type { Sender } from "../../core.ts";
import { digestText } from "../../digests.ts";
import { MASTER_TIMES, type MasterContext } from "../context.ts";
import { isOfMember, isVouchedFor, settledMembers } from "../metadata/membership.ts";
import { erasureCount, findOrderFlaw, isCurrentPlan } from "../metadata/metadata-erasure.ts";
import { COMMAND_LAPSES_MS } from "./horizon-driver.ts";

const ASK_AGAIN_MS = 500;

interface Planning {
  readonly query: string;
  readonly terms: ErasureTerms;
  readonly name: string;
  readonly reports: Map<ServerName, { readonly identity: string; readonly digest: Digest }>;
  agreed?: { readonly bytes: Uint8Array; readonly shown: NonNullable<ErasureStatusMessage["plan"]> };
  askedAt: number;
  proposedAt: number;
}

export class ErasureDriver {
  readonly #context: MasterContext;
  #command: { readonly from: ServerName; readonly message: ErasureMessage; readonly until: number } | undefined;
  #planning: Planning | undefined;

  constructor(context: MasterContext) {
    this.#context = context;
  }

  get isWaiting(): boolean {
    return this.#command !== undefined && this.#context.now < this.#command.until;
  }

  /** A move of the horizon would void the plan. One that is only looked at holds nothing up. */
  get holdsHorizon(): boolean {
    return this.isWaiting && (!this.#planning?.agreed || !this.#command?.message.isPreview);
  }

  clear(): void {
    this.#command = undefined;
    this.#planning = undefined;
  }

  command({ component, server }: Sender, message: ErasureMessage): void {
    if (component !== "configuration-manager") return;
    this.#command = { from: server, message, until: this.#context.now + COMMAND_LAPSES_MS };
    this.#review();
    this.run();
  }

  /** Begins a plan if there is no current one, and answers the manager. */
  #review(): void {
    if (!this.#command) return;
    const { state } = this.#context;
    const { from, message } = this.#command;
    const { query, order, approved, isPreview } = message;
    const last = state.erasures?.last ?? null;
    const isDone = !isPreview && last?.id === order.id && last.isComplete;
    const isPlanned = this.#planning?.query === query && isCurrentPlan(state, this.#planning.terms);
    const refusal = isDone || isPlanned ? undefined : findOrderFlaw(state, order);
    if (isDone || refusal) this.clear();
    else if (!isPlanned) this.#planning = this.#begin(message);
    const plan = this.#planning?.agreed?.shown;
    const news = { ...(plan && plan.digest !== approved && { plan }), ...(refusal && { refusal }) };
    this.#context.send("configuration-manager", from, { kind: "erasureStatus", query, last, ...news });
  }

  #begin({ query, order }: ErasureMessage): Planning {
    const { state, wall, applied } = this.#context;
    const base = state.retention?.horizon?.digest ?? null;
    const terms = { order, number: erasureCount(state) + 1, at: Math.trunc(wall), slot: applied, base };
    const name = digestText(state.hasher, "erasure", JSON.stringify(terms));
    const never = Number.NEGATIVE_INFINITY;
    return { query, terms, name, reports: new Map(), askedAt: never, proposedAt: never };
  }

  /** Senders are certified servers, so the cluster's size bounds the reports. */
  planned(from: ServerName, { name, identity, plan }: ErasurePlannedMessage): void {
    const { state } = this.#context;
    const planning = this.#planning;
    if (planning?.name !== name || planning.agreed) return;
    const digest = state.hasher.sha256(plan);
    planning.reports.set(from, { identity, digest });
    const hasReported = (member: ServerName): boolean => {
      const report = planning.reports.get(member);
      return report?.digest === digest && isOfMember(state, member, report.identity);
    };
    if (!isVouchedFor(state, hasReported)) return;
    const read = readErasurePlan(plan);
    const { versions, requests, effects, kept, held, isComplete } = read;
    const found = { versions, requests, effects, kept, ...(held && { held }), isComplete };
    const shown = { digest, ...found, requestIds: erasedRequestsOf(read) };
    // The message's bytes may be a view of the link's buffer.
    planning.agreed = { bytes: new Uint8Array(plan), shown };
    this.#review();
  }

  run(): void {
    const { state, now } = this.#context;
    if (!this.isWaiting) this.clear();
    else if (this.#planning && !isCurrentPlan(state, this.#planning.terms)) this.#review();
    const planning = this.#planning;
    if (!planning) return;
    const { agreed, name, terms } = planning;
    if (!agreed && now >= planning.askedAt + ASK_AGAIN_MS) {
      planning.askedAt = now;
      for (const member of settledMembers(state))
        if (!planning.reports.has(member))
          this.#context.send("state-replica", member, { kind: "planErasure", name, terms });
    }
    if (!agreed || agreed.shown.digest !== this.#command?.message.approved) return;
    if (now < planning.proposedAt + MASTER_TIMES.commandResendMs) return;
    planning.proposedAt = now;
    this.#context.propose({ kind: "erase", plan: agreed.bytes });
  }
}
