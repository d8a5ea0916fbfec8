/** A problem with something the cluster depends on: a disk, a certificate, a database or a detector's file. */
import type { HealthFinding, ServiceCheck } from "./types.ts";

export interface Finding extends HealthFinding {
  /** Kind and subject identify the finding and its incident. */
  readonly kind: string;
  readonly subject: string;
  /** Identifies it in place of the subject, which may change. */
  readonly name?: string;
  /** Maintenance of this node may suppress its alert. */
  readonly node?: string | undefined;
  /** The severity of its incident; null if it opens none. */
  readonly severity: "warning" | "critical" | null;
}

export interface ResourceCheck {
  /** Called once a second, but never while the previous call runs. Each check keeps its own, slower schedule. */
  poll(nowMs: number): Promise<void>;
  readonly findings: readonly Finding[];
}

/** Findings come first, because they are the likely cause of the service's symptoms. */
export function withFindings(service: ServiceCheck, findings: readonly HealthFinding[]): ServiceCheck {
  const linesOf = (level: HealthFinding["level"]): string[] =>
    findings.filter((each) => each.level === level).map(({ title, detail }) => `${title}: ${detail}`);
  const [outages, warnings] = [linesOf("outage"), linesOf("warning")];
  const problems = [...outages, ...linesOf("degraded"), ...service.problems];
  const isOutage = service.state === "outage" || outages.length > 0;
  const state = isOutage ? "outage" : problems.length > 0 ? "degraded" : "ok";
  return { state, problems, ...(warnings.length > 0 && { warnings }) };
}
