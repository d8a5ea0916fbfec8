/** Converts degrees and plans to the administration API's types and refusals. */
import type { Degree, DegreePlan as PlanRow } from "@redoubt/database";
import {
  countForFaults,
  type DegreePlanning,
  faultsToleratedBy,
  keepsState,
  type ServerComponent,
  type Testers,
} from "@redoubt/protocol";
import type { FeedComponent } from "@redoubt/shared";
import { z } from "zod";
import { serversMax } from "../../../runtime/ports.ts";
import { AdministrationError } from "../../api/actor.ts";
import type { CopyEstimate } from "./copy-estimate.ts";
import { serversOf } from "./degree-run.ts";
import type { DegreeDetail, DegreePlan, DegreePreview } from "./types.ts";

const COUNT_MAX = 16;
/** The smallest group that tolerates a fault. */
const STATE_COUNT_MIN = 3;
/** The time to start a process, issue its certificate and get its first report. */
const START_ESTIMATE_MS = 3_000;
const STOP_ESTIMATE_MS = 1_500;

const planningSchema = z.custom<DegreePlanning>((value) => typeof value === "object" && value !== null);

export const maximumOf = (component: ServerComponent): number => Math.min(COUNT_MAX, serversMax(component));

/** For the audit log: "Replicas 3 → 5". */
export const planSummary = (component: FeedComponent, from: number, to: number): string =>
  `${componentTitle(component)} ${from} → ${to}`;

const deciderOf = (row: Degree | undefined): "person" | "policy" | "file" =>
  row?.deciderKind === "person" || row?.deciderKind === "policy" ? row.deciderKind : "file";

export function toSetting(
  component: ServerComponent,
  row: Degree | undefined,
  fixedBecause: string | null,
): Pick<DegreeDetail, "unit" | "adjustable" | "fixedBecause" | "minimum" | "maximum" | "version" | "decidedBy"> {
  return {
    unit: fixedBecause === null && !keepsState(component) ? "count" : "faults",
    adjustable: fixedBecause === null,
    fixedBecause,
    minimum: 1,
    maximum: keepsState(component) ? faultsToleratedBy(maximumOf(component)) : maximumOf(component),
    version: String(row?.version ?? 0),
    decidedBy: {
      kind: deciderOf(row),
      name: row?.decidedBy ?? "cluster.json",
      at: (row?.at ?? new Date(0)).toISOString(),
    },
  };
}

export const toPlan = (row: PlanRow, planning: DegreePlanning & CopyEstimate): DegreePlan => ({
  planId: row.id,
  ...toPreview(row.component as FeedComponent, row.degreeVersion, planning),
  expiresAt: row.expiresAt.toISOString(),
});

export function toPreview(
  component: FeedComponent,
  version: number,
  planning: DegreePlanning & CopyEstimate,
): DegreePreview {
  const { bytesToCopy, copyMs, disks } = planning;
  const { from, to, steps, availability, durability, domains, warnings, blockers } = planningSchema.parse(planning);
  const estimatedMs = steps.reduce(
    (sum, { action }) => sum + (action === "start" ? START_ESTIMATE_MS : STOP_ESTIMATE_MS),
    copyMs,
  );
  return {
    component,
    version: String(version),
    from,
    to,
    steps: [...steps],
    bytesToCopy,
    estimatedMs,
    disks,
    availability,
    durability,
    ...(domains && { domains }),
    warnings: [...warnings],
    blockers: [...blockers],
  };
}

export function fixedBecause(component: FeedComponent, isCollocated: boolean): string | null {
  return component === "acceptance-test-server" && isCollocated
    ? "In the optimized profile, acceptance tests run in the state replicas and share their degree."
    : null;
}

export function refuseFixed(component: FeedComponent, isCollocated: boolean): void {
  const because = fixedBecause(component, isCollocated);
  if (because !== null) throw new AdministrationError("refused", because, "component");
}

export function checkTarget(component: ServerComponent, target: number, testers: Testers): void {
  const [minimum, maximum] = [countForFaults(component, 0, testers), maximumOf(component)];
  if (keepsState(component) && (target % 2 === 0 || target < STATE_COUNT_MIN))
    throw new AdministrationError(
      "invalid",
      `${component}: expected an odd number of at least ${STATE_COUNT_MIN} (${STATE_COUNT_MIN} tolerate one fault, 5 two and so on), not ${target}.`,
      "target",
    );
  if (target < minimum || target > maximum)
    throw new AdministrationError(
      "invalid",
      `${component}: ${minimum} to ${maximum} servers are possible, not ${target}.`,
      "target",
    );
}

export function refuseOutdated(row: PlanRow, version: string): void {
  if (row.state !== "planned") throw new AdministrationError("conflict", `This plan is already ${row.state}.`);
  if (row.expiresAt.getTime() < Date.now())
    throw new AdministrationError("conflict", "This plan has expired; plan again.");
  if (String(row.degreeVersion) !== version)
    throw new AdministrationError("conflict", "The degree has changed since this plan was made; plan again.");
}

/** @param now the same change, planned again. It removes other servers only if one that was to stay has failed. */
export function refuseBlocked(now: DegreePlanning, row: PlanRow): void {
  const [blocker] = now.blockers;
  if (blocker) throw new AdministrationError("refused", `${blocker.sentence} ${blocker.remedy}`);
  const others = serversOf(now, "stop").filter((server) => !serversOf(row, "stop").includes(server));
  if (others.length > 0)
    throw new AdministrationError(
      "conflict",
      `This plan keeps ${others.join(", ")}, which should leave now; plan again.`,
    );
}

/** Plural names of the components, for the audit log and for messages. */
const TITLES: Readonly<Record<FeedComponent, string>> = {
  "traffic-regulator": "Traffic regulators",
  "execution-server": "Execution servers",
  "acceptance-test-server": "Acceptance test servers",
  "state-replica": "Replicas",
  "state-master": "Masters",
  "configuration-manager": "Configuration managers",
};

export const componentTitle = (component: FeedComponent): string => TITLES[component];
