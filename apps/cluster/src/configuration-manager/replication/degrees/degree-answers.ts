/** Converts degrees and plans to the administration API's types. */
import type { Degree, DegreePlan as PlanRow } from "@redoubt/database";
import { type DegreePlanning, keepsState, type ServerComponent } from "@redoubt/protocol";
import type { FeedComponent } from "@redoubt/shared";
import { z } from "zod";
import { serversMax } from "../../../runtime/ports.ts";
import { AdministrationError } from "../../api/actor.ts";
import type { CopyEstimate } from "./copy-estimate.ts";
import type { DegreePlan } from "./types.ts";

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

export const deciderOf = (row: Degree | undefined): "person" | "policy" | "file" =>
  row?.deciderKind === "person" || row?.deciderKind === "policy" ? row.deciderKind : "file";

export function toPlan(row: PlanRow, planning: DegreePlanning & CopyEstimate): DegreePlan {
  const { bytesToCopy, copyMs, disks } = planning;
  const { from, to, steps, availability, durability, domains, warnings, blockers } = planningSchema.parse(planning);
  const estimatedMs = steps.reduce(
    (sum, { action }) => sum + (action === "start" ? START_ESTIMATE_MS : STOP_ESTIMATE_MS),
    copyMs,
  );
  return {
    planId: row.id,
    component: row.component as FeedComponent,
    version: String(row.degreeVersion),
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
    expiresAt: row.expiresAt.toISOString(),
  };
}

export function checkTarget(component: ServerComponent, target: number): void {
  const maximum = maximumOf(component);
  if (keepsState(component) && (target % 2 === 0 || target < STATE_COUNT_MIN))
    throw new AdministrationError(
      "invalid",
      `${component}: expected an odd number of at least ${STATE_COUNT_MIN} (${STATE_COUNT_MIN} tolerate one fault, 5 two and so on), not ${target}.`,
      "target",
    );
  if (target < 1 || target > maximum)
    throw new AdministrationError(
      "invalid",
      `${component}: 1 to ${maximum} servers are possible, not ${target}.`,
      "target",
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
