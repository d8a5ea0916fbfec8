/**
 * Review of quarantined requests (L1). A decision is a compare-and-set on the state, so two users, two tabs or a
 * retried call decide only once. These rows record the review; it is the regulator's log that keeps a request from
 * running.
 */
import { createHash } from "node:crypto";
import { type Finding, fail, ok, type QuarantineReason, type QuarantineState, type Result } from "@redoubt/shared";
import type { Prisma, QuarantinedRequest } from "../generated/manager/client.ts";
import { Repository } from "./repository.ts";
import { indexedLengthMax, storableJson, storableText } from "./storable.ts";

/** Everything but the payload, which needs a separate permission and is read with `payload`. */
export type QuarantineRow = Omit<QuarantinedRequest, "payload">;
export type QuarantineClass = "malformed" | "unqualified";

export interface NewQuarantinedRequest {
  /** 64 hex digits. */
  readonly requestId: string;
  readonly attempt: number;
  readonly operation: string;
  readonly title: string;
  readonly client: string | null;
  readonly host: string;
  readonly reason: QuarantineReason;
  readonly check: string;
  readonly class: QuarantineClass;
  readonly severity: "low" | "high";
  /** Evidence as plain data. */
  readonly detail: unknown;
  readonly payload: Uint8Array;
  readonly at: Date;
  readonly held: boolean;
  readonly expiresAt: Date | null;
  readonly signatureId: string | null;
  /** Required when `payload` is truncated. */
  readonly payloadKey?: string;
  readonly finding: Finding;
  readonly signatureGroup?: string | null;
}

/** Requests with the same operation and payload share a key, as they share a signature. */
export const payloadKeyOf = (operation: string, payload: string | Uint8Array): string =>
  createHash("sha256").update(`${operation}\n`).update(payload).digest("hex");

/** A row without its evidence, which is large. */
export type QuarantineBrief = Omit<QuarantineRow, "detail">;

export type QuarantineGrouping = "payload" | "signature" | "cause";

export interface QuarantineGroupRows {
  /** Unique among the groups of one grouping. */
  readonly key: string;
  /** How many requests of the group match the filter. */
  readonly total: number;
  readonly lastAt: Date;
  /** The oldest of them. */
  readonly rows: QuarantineBrief[];
}

export interface QuarantineFilter {
  readonly idPrefix?: string | undefined;
  readonly payloadKey?: string | undefined;
  readonly signatureGroup?: string | undefined;
  readonly finding?: Finding | undefined;
  readonly check?: string | undefined;
  readonly class?: QuarantineClass | undefined;
  readonly states?: readonly QuarantineState[] | undefined;
  readonly reasons?: readonly QuarantineReason[] | undefined;
  readonly operation?: string | undefined;
  readonly client?: string | undefined;
  readonly host?: string | undefined;
  /** Only older ones (for the next page). */
  readonly before?: Date | undefined;
  readonly limit: number;
}

/** What a change of state may set besides the state. */
export interface QuarantineChange {
  readonly to: QuarantineState;
  readonly reviewer?: string | null;
  readonly claimedUntil?: Date | null;
  readonly releaseRequestedBy?: string | null;
  readonly decidedBy?: string | null;
  readonly decidedAt?: Date | null;
  readonly decisionNote?: string | null;
  readonly held?: boolean;
}

export type TransitionFailure =
  | { readonly code: "not-found" }
  /** It is in another state by now. */
  | { readonly code: "conflict"; readonly current: QuarantineRow };

export class QuarantineRepository extends Repository {
  /** Returns the requests that were left out because their id already exists. */
  async addAll(requests: readonly NewQuarantinedRequest[]): Promise<NewQuarantinedRequest[]> {
    const data = requests.map((request) => ({
      ...request,
      operation: storableText(request.operation, indexedLengthMax),
      title: storableText(request.title),
      client: request.client === null ? null : storableText(request.client, indexedLengthMax),
      host: storableText(request.host, indexedLengthMax),
      check: storableText(request.check),
      detail: storableJson(request.detail),
      payload: `\\x${Buffer.from(request.payload).toString("hex")}`,
      payloadKey: request.payloadKey ?? payloadKeyOf(request.operation, request.payload),
    }));
    // One parameter for all rows. Prisma takes milliseconds to compile each row of a `createMany`.
    const rows = await this.client.$queryRaw<{ requestId: string }[]>`
      INSERT INTO "QuarantinedRequest" ("requestId", "attempt", "operation", "title", "client", "host", "reason", "check",
        "class", "severity", "detail", "payload", "at", "state", "held", "expiresAt", "signatureId", "payloadKey",
        "finding", "signatureGroup")
      SELECT "requestId", "attempt", "operation", "title", "client", "host", "reason", "check",
        "class", "severity", COALESCE("detail", 'null'), "payload", "at", 'new', "held", "expiresAt", "signatureId",
        "payloadKey", "finding", "signatureGroup"
      FROM jsonb_populate_recordset(NULL::"QuarantinedRequest", ${JSON.stringify(data)}::jsonb)
      ON CONFLICT DO NOTHING RETURNING "requestId"`;
    const added = new Set(rows.map(({ requestId }) => requestId));
    return requests.filter(({ requestId }) => !added.delete(requestId));
  }

  /** Reopens the review of a held request that was released, failed again and is now rejected. */
  async takeBack(request: NewQuarantinedRequest): Promise<boolean> {
    const { requestId, attempt, reason, severity, at, expiresAt, signatureId, held, finding } = request;
    const { count } = await this.client.quarantinedRequest.updateMany({
      where: { requestId, state: "released", at: { lt: at } },
      data: {
        attempt,
        reason,
        severity,
        at,
        expiresAt,
        signatureId,
        held,
        finding,
        state: "new",
        check: storableText(request.check),
        detail: storableJson(request.detail),
        reviewer: null,
        claimedUntil: null,
        releaseRequestedBy: null,
        decidedBy: null,
        decidedAt: null,
        decisionNote: null,
      },
    });
    return count === 1;
  }

  /** Which of these requests are quarantined and rejected for good: neither released nor held for a decision. */
  async rejectedAmong(requestIds: readonly string[]): Promise<string[]> {
    const rows = await this.client.quarantinedRequest.findMany({
      where: {
        requestId: { in: [...requestIds] },
        OR: [{ held: false, state: { not: "released" } }, { state: { in: ["rejected", "confirmed", "expired"] } }],
      },
      select: { requestId: true },
    });
    return rows.map(({ requestId }) => requestId);
  }

  /** Newest first. */
  async list(filter: QuarantineFilter): Promise<{ items: QuarantineRow[]; total: number }> {
    const where = whereOf(filter);
    const [items, total] = await Promise.all([
      this.client.quarantinedRequest.findMany({
        where: filter.before === undefined ? where : { ...where, at: { lt: filter.before } },
        orderBy: [{ at: "desc" }, { requestId: "asc" }],
        take: filter.limit,
        omit: { payload: true },
      }),
      this.client.quarantinedRequest.count({ where }),
    ]);
    return { items, total };
  }

  /**
   * The groups with the newest requests first: at most `filter.limit` groups, and `rowsMax` rows of each. Requests without
   * a signature are grouped by payload instead.
   */
  async groups(
    filter: QuarantineFilter,
    rowsMax: number,
    grouping: QuarantineGrouping = "payload",
  ): Promise<{ groups: QuarantineGroupRows[]; total: number; hasMore: boolean }> {
    const where = whereOf(filter);
    const parts = await Promise.all(
      GROUPINGS[grouping].map(({ by, only }) => this.#groupsBy(by, { AND: [where, only] }, filter.limit + 1)),
    );
    const found = parts.flat().sort((one, other) => other.lastAt.getTime() - one.lastAt.getTime());
    const shown = found.slice(0, filter.limit);
    const small = shown.filter(({ total }) => total <= rowsMax).map(({ values }) => values);
    const rows = await this.#oldest({ AND: [where, { OR: small }] }, small.length * rowsMax);
    for (const { values, total } of shown)
      if (total > rowsMax) rows.push(...(await this.#oldest({ AND: [where, values] }, rowsMax)));
    const groups = shown.map(({ values, total, lastAt }) => {
      const entries = Object.entries(values) as [GroupField, string | null][];
      const key = entries.flatMap(([, value]) => value ?? []).join(" ");
      return { key, total, lastAt, rows: rows.filter((row) => entries.every(([name, value]) => row[name] === value)) };
    });
    const total = await this.client.quarantinedRequest.count({ where });
    return { groups, total, hasMore: found.length > shown.length };
  }

  async #groupsBy(by: readonly GroupField[], where: Prisma.QuarantinedRequestWhereInput, take: number) {
    const found = await this.client.quarantinedRequest.groupBy({
      by: [...by],
      where,
      _count: { _all: true },
      _max: { at: true },
      orderBy: { _max: { at: "desc" } },
      take,
    });
    return found.map(({ _count, _max, ...values }) => ({ values, total: _count._all, lastAt: _max.at ?? new Date(0) }));
  }

  /** Puts a request into the group of the first signature that is learned from it. */
  async noteSignature(requestId: string, signatureGroup: string): Promise<void> {
    const where = { requestId, signatureGroup: null };
    await this.client.quarantinedRequest.updateMany({ where, data: { signatureGroup } });
  }

  /** Requests get high severity if they were quarantined for one of these reasons, and low otherwise. */
  async setSeverities(reasons: readonly QuarantineReason[]): Promise<void> {
    await this.atomically(({ quarantinedRequest: requests }) => [
      requests.updateMany({ where: { severity: "low", reason: { in: [...reasons] } }, data: { severity: "high" } }),
      requests.updateMany({ where: { severity: "high", reason: { notIn: [...reasons] } }, data: { severity: "low" } }),
    ]);
  }

  /** Counts the requests in these states by finding. */
  async findings(states: readonly QuarantineState[]): Promise<{ finding: string; count: number }[]> {
    const groups = await this.client.quarantinedRequest.groupBy({
      by: ["finding"],
      where: { class: "malformed", state: { in: [...states] } },
      _count: { _all: true },
    });
    return groups.map(({ finding, _count }) => ({ finding, count: _count._all }));
  }

  /** The oldest requests that match. */
  oldest(filter: QuarantineFilter): Promise<QuarantineBrief[]> {
    return this.#oldest(whereOf(filter), filter.limit);
  }

  /** Those of these requests that exist, oldest first. */
  getAll(requestIds: readonly string[]): Promise<QuarantineBrief[]> {
    return this.#oldest({ requestId: { in: [...requestIds] } }, requestIds.length);
  }

  #oldest(where: Prisma.QuarantinedRequestWhereInput, take: number): Promise<QuarantineBrief[]> {
    return this.client.quarantinedRequest.findMany({
      where,
      orderBy: [{ at: "asc" }, { requestId: "asc" }],
      take,
      omit: { payload: true, detail: true },
    });
  }

  /** Counts by state, omitting empty states. */
  async counts(requestClass: QuarantineClass): Promise<Partial<Record<QuarantineState, number>>> {
    const groups = await this.client.quarantinedRequest.groupBy({
      by: ["state"],
      where: { class: requestClass },
      _count: { _all: true },
    });
    return Object.fromEntries(groups.map(({ state, _count }) => [state, _count._all]));
  }

  async get(requestId: string): Promise<QuarantineRow | null> {
    return this.client.quarantinedRequest.findUnique({ where: { requestId }, omit: { payload: true } });
  }

  /** The rejected request that a reviewer has run under this ID. */
  originOf(rerunRequestId: string): Promise<QuarantineBrief | null> {
    return this.client.quarantinedRequest.findFirst({
      where: { rerunRequestId },
      omit: { payload: true, detail: true },
    });
  }

  /** The request as it was received, not masked. Null when there is no such request, or its payload was erased. */
  async payload(requestId: string): Promise<Uint8Array | null> {
    const row = await this.client.quarantinedRequest.findUnique({ where: { requestId }, select: { payload: true } });
    return row && row.payload.length > 0 ? row.payload : null;
  }

  /** Moves to another state if it is in one of `from` now; exactly one of several callers succeeds. */
  async transition(
    requestId: string,
    from: readonly QuarantineState[],
    change: QuarantineChange,
  ): Promise<Result<QuarantineRow, TransitionFailure>> {
    const { to, decisionNote, ...fields } = change;
    const data = { ...fields, ...noteField(decisionNote), state: to };
    const [changed] = await this.client.quarantinedRequest.updateManyAndReturn({
      where: { requestId, state: { in: [...from] } },
      data,
      omit: { payload: true },
    });
    if (changed !== undefined) return ok(changed);
    const current = await this.get(requestId);
    return fail(current === null ? { code: "not-found" } : { code: "conflict", current });
  }

  /** Adds to the notes of one request or several; false when there is no such request. */
  async addNote(
    requestIds: string | readonly string[],
    note: { at: Date; by: string; text: string },
  ): Promise<boolean> {
    const added = JSON.stringify([storableJson(note)]);
    const count = await this.client.$executeRaw`
      UPDATE "QuarantinedRequest" SET "notes" = "notes" || ${added}::jsonb WHERE "requestId" = ANY(${[requestIds].flat()}::text[])`;
    return count > 0;
  }
}

type GroupField = "payloadKey" | "signatureGroup" | "finding" | "operation" | "check";

const GROUPINGS: Record<QuarantineGrouping, { by: GroupField[]; only: Prisma.QuarantinedRequestWhereInput }[]> = {
  payload: [{ by: ["payloadKey"], only: {} }],
  signature: [
    { by: ["signatureGroup"], only: { signatureGroup: { not: null } } },
    { by: ["payloadKey", "signatureGroup"], only: { signatureGroup: null } },
  ],
  cause: [{ by: ["finding", "operation", "check"], only: {} }],
};

export function whereOf(filter: QuarantineFilter): Prisma.QuarantinedRequestWhereInput {
  return {
    class: filter.class ?? "malformed",
    ...(filter.idPrefix === undefined ? {} : { requestId: { startsWith: filter.idPrefix } }),
    ...(filter.payloadKey === undefined ? {} : { payloadKey: filter.payloadKey }),
    ...(filter.signatureGroup === undefined ? {} : { signatureGroup: filter.signatureGroup }),
    ...(filter.finding === undefined ? {} : { finding: filter.finding }),
    ...(filter.check === undefined ? {} : { check: filter.check }),
    ...(filter.states && inStates(filter.states)),
    ...(filter.reasons === undefined ? {} : { reason: { in: [...filter.reasons] } }),
    ...(filter.operation === undefined ? {} : { operation: filter.operation }),
    ...(filter.client === undefined ? {} : { client: filter.client }),
    ...(filter.host === undefined ? {} : { host: filter.host }),
  };
}

/** A request whose claim has expired is new again. */
function inStates(states: readonly QuarantineState[]): Prisma.QuarantinedRequestWhereInput {
  const [isNew, isClaimed] = [states.includes("new"), states.includes("claimed")];
  if (isNew === isClaimed) return { state: { in: [...states] } };
  const claimedUntil = isClaimed ? { gt: new Date() } : { lte: new Date() };
  return { OR: [{ state: { in: states.filter((state) => state !== "claimed") } }, { state: "claimed", claimedUntil }] };
}

function noteField(note: string | null | undefined): { decisionNote?: string | null } {
  if (note === undefined) return {};
  return { decisionNote: note === null ? null : storableText(note) };
}
