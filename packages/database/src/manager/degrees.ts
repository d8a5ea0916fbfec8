/**
 * Desired replication degrees and the plans that change them. Every change names the version it is based on; a
 * concurrent second writer gets the first one's result instead of overwriting it.
 */
import { fail, ok, type Result } from "@redoubt/shared";
import type { Degree, DegreePlan, PrismaClient } from "../generated/manager/client.ts";
import { Repository } from "./repository.ts";
import { storableJson } from "./storable.ts";

/** For this long, a user who applies an expired plan is told that it has expired. */
const EXPIRED_PLAN_KEPT_MS = 24 * 3_600_000;

export type DeciderKind = "person" | "policy" | "file";

export interface DegreeDecision {
  readonly wanted: number;
  readonly faults: number | null;
  readonly deciderKind: DeciderKind;
  readonly decidedBy: string;
  readonly at: Date;
}

export type DegreeFailure = { readonly code: "not-found" } | { readonly code: "conflict"; readonly current: Degree };

export type PlanState = "planned" | "running" | "done" | "stopped" | "refused" | "failed" | "expired";

export interface NewDegreePlan {
  readonly id: string;
  readonly component: string;
  readonly fromCount: number;
  readonly toCount: number;
  readonly faults: number | null;
  readonly degreeVersion: number;
  /** Plain data: steps with reasons. */
  readonly steps: unknown;
  /** Plain data: verdicts for availability and durability. */
  readonly verdicts: unknown;
  readonly requestedBy: string;
  readonly createdAt: Date;
  readonly expiresAt: Date;
}

/** What carrying out a plan changes in its row. */
export interface PlanChange {
  readonly state?: PlanState;
  readonly progress?: unknown;
  readonly steps?: unknown;
  readonly startedAt?: Date;
  readonly startedBy?: string;
  readonly finishedAt?: Date;
}

export class DegreeRepository extends Repository {
  /** Sets a component's degree if it has none yet. Returns the degree in effect. */
  async ensure(component: string, decision: DegreeDecision): Promise<Degree> {
    await this.client.degree.createMany({ data: [{ component, ...decision }], skipDuplicates: true });
    return this.client.degree.findUniqueOrThrow({ where: { component } });
  }

  async list(): Promise<Degree[]> {
    return this.client.degree.findMany({ orderBy: { component: "asc" } });
  }

  async get(component: string): Promise<Degree | null> {
    return this.client.degree.findUnique({ where: { component } });
  }

  /** Changes the degree if it still is at `version`. */
  async change(component: string, version: number, decision: DegreeDecision): Promise<Result<Degree, DegreeFailure>> {
    const [changed] = await this.client.degree.updateManyAndReturn({
      where: { component, version },
      data: { ...decision, version: { increment: 1 } },
    });
    if (changed !== undefined) return ok(changed);
    const current = await this.get(component);
    return fail(current === null ? { code: "not-found" } : { code: "conflict", current });
  }

  /**
   * Changes the degree as {@link change} does and marks the plan as running, atomically. Safe to retry with the same
   * decision when the outcome is unknown.
   */
  async apply(plan: DegreePlan, decision: DegreeDecision): Promise<Result<DegreePlan, DegreeFailure>> {
    return this.client.$transaction(async (transaction) => {
      const inside = new DegreeRepository(transaction as PrismaClient);
      const changed = await inside.change(plan.component, plan.degreeVersion, decision);
      if (!changed.ok) {
        const row = await inside.plan(plan.id);
        return row?.startedAt?.getTime() === decision.at.getTime() && row.startedBy === decision.decidedBy
          ? ok(row)
          : changed;
      }
      const { at: startedAt, decidedBy: startedBy } = decision;
      const started = await inside.changePlan(plan.id, ["planned"], { state: "running", startedAt, startedBy });
      // The plan would refer to an older version of the degree.
      if (started === null) throw new Error(`plan ${plan.id} was applied before`);
      return ok(started);
    });
  }

  /** Also removes old plans that were never applied. */
  async addPlan(plan: NewDegreePlan): Promise<DegreePlan> {
    const expiresAt = { lt: new Date(plan.createdAt.getTime() - EXPIRED_PLAN_KEPT_MS) };
    await this.client.degreePlan.deleteMany({ where: { startedAt: null, expiresAt } });
    const data = { ...plan, state: "planned", steps: storableJson(plan.steps), verdicts: storableJson(plan.verdicts) };
    return this.client.degreePlan.create({ data });
  }

  async plan(id: string): Promise<DegreePlan | null> {
    return this.client.degreePlan.findUnique({ where: { id } });
  }

  async lastApplied(component: string): Promise<DegreePlan | null> {
    const where = { component, startedAt: { not: null } };
    return this.client.degreePlan.findFirst({ where, orderBy: { startedAt: "desc" } });
  }

  /** Plans that were carried out at that time or later, newest first. */
  async plansSince(from: Date, limit: number): Promise<DegreePlan[]> {
    return this.client.degreePlan.findMany({
      where: { startedAt: { gte: from } },
      orderBy: { startedAt: "desc" },
      take: limit,
    });
  }

  /** Plans being carried out, for a manager that has just become primary. */
  async runningPlans(): Promise<DegreePlan[]> {
    return this.client.degreePlan.findMany({ where: { state: "running" }, orderBy: { startedAt: "asc" } });
  }

  /** Changes a plan that is in one of the states `from`; null when it is in another one, or not there. */
  async changePlan(id: string, from: readonly PlanState[], change: PlanChange): Promise<DegreePlan | null> {
    const { progress, steps, ...fields } = change;
    const [changed] = await this.client.degreePlan.updateManyAndReturn({
      where: { id, state: { in: [...from] } },
      data: {
        ...fields,
        ...(progress === undefined ? {} : { progress: storableJson(progress) }),
        ...(steps === undefined ? {} : { steps: storableJson(steps) }),
      },
    });
    return changed ?? null;
  }
}
