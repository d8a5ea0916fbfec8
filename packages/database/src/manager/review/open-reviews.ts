/** The holds and claims of undecided requests. */
import { type QuarantineState, undecidedStates } from "@redoubt/shared";
import { type QuarantineBrief, type QuarantineChange, type QuarantineFilter, whereOf } from "../quarantine.ts";
import { Repository } from "../repository.ts";

export interface OpenHold {
  readonly requestId: string;
  readonly state: string;
  readonly at: Date;
  readonly expiresAt: Date;
}

const WAITING = { held: true, state: { in: [...undecidedStates] } };

export class OpenReviewRepository extends Repository {
  /** The first to expire come first. */
  holds(expiringAfter: Date): Promise<OpenHold[]> {
    return this.client.quarantinedRequest.findMany({
      where: { ...WAITING, expiresAt: { gt: expiringAfter } },
      select: { requestId: true, state: true, at: true, expiresAt: true },
      orderBy: { expiresAt: "asc" },
    }) as Promise<OpenHold[]>;
  }

  /** A part of the list in the order of review: waiting requests by their deadline, then the others, newest first. */
  async queue(filter: QuarantineFilter, offset: number): Promise<{ rows: QuarantineBrief[]; total: number }> {
    const requests = this.client.quarantinedRequest;
    const omit = { payload: true, detail: true } as const;
    const where = whereOf(filter);
    const [total, waiting, urgent] = await Promise.all([
      requests.count({ where }),
      requests.count({ where: { AND: [where, WAITING] } }),
      requests.findMany({
        where: { AND: [where, WAITING] },
        orderBy: [{ expiresAt: "asc" }, { requestId: "asc" }],
        skip: offset,
        take: filter.limit,
        omit,
      }),
    ]);
    if (urgent.length === filter.limit) return { rows: urgent, total };
    const others = await requests.findMany({
      // A request that was decided between the two queries would be in both.
      where: { AND: [where, { NOT: WAITING }, { requestId: { notIn: urgent.map(({ requestId }) => requestId) } }] },
      orderBy: [{ at: "desc" }, { requestId: "asc" }],
      skip: Math.max(0, offset - waiting),
      take: filter.limit - urgent.length,
      omit,
    });
    return { rows: [...urgent, ...others], total };
  }

  /** Moves those of the requests that are in one of `from`. Returns the state that each of them had. */
  async transitionAll(
    requestIds: readonly string[],
    from: readonly QuarantineState[],
    { to, ...fields }: Omit<QuarantineChange, "decisionNote"> & { readonly decisionNote?: null },
  ): Promise<Map<string, string>> {
    const requests = this.client.quarantinedRequest;
    const named = { requestId: { in: [...requestIds] } };
    const before = await requests.findMany({ where: named, select: { requestId: true, state: true } });
    const changed = await requests.updateManyAndReturn({
      where: { ...named, state: { in: [...from] } },
      data: { ...fields, state: to },
      select: { requestId: true },
    });
    const moved = new Set(changed.map(({ requestId }) => requestId));
    return new Map(before.flatMap(({ requestId, state }) => (moved.has(requestId) ? [[requestId, state]] : [])));
  }

  /** Records the IDs under which rejected requests run. */
  async linkRuns(runs: readonly { readonly requestId: string; readonly runsAs: string }[]): Promise<void> {
    if (runs.length === 0) return;
    await this.client.$executeRaw`
      UPDATE "QuarantinedRequest" SET "rerunRequestId" = run."runsAs"
        FROM jsonb_to_recordset(${JSON.stringify(runs)}::jsonb) AS run("requestId" text, "runsAs" text)
       WHERE "QuarantinedRequest"."requestId" = run."requestId"`;
  }

  /** Who has a claim that has not expired. */
  async claimants(now: Date): Promise<string[]> {
    const where = { state: "claimed", claimedUntil: { gt: now } };
    const groups = await this.client.quarantinedRequest.groupBy({ by: ["reviewer"], where });
    return groups.flatMap(({ reviewer }) => reviewer ?? []);
  }

  /** Returns the requests that were claimed. */
  async dropClaims(reviewer: string): Promise<string[]> {
    const rows = await this.client.quarantinedRequest.updateManyAndReturn({
      where: { state: "claimed", reviewer },
      data: { state: "new", reviewer: null, claimedUntil: null },
      select: { requestId: true },
    });
    return rows.map(({ requestId }) => requestId);
  }
}
