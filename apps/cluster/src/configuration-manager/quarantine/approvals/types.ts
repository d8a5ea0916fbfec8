/** API types of the approval inbox. */
import type { QuarantineSummary } from "../review/types.ts";

interface Asked {
  /** Asking again gives another ID, so an ID always stands for the same options. */
  approvalId: string;
  /** What was asked, without values of any input. */
  title: string;
  /** Its options and its extent. */
  details: string[];
  by: string;
  at: string;
  reason: string;
}

export type Approval =
  | (Asked & { kind: "release"; rerun: boolean; requests: QuarantineSummary[] })
  | (Asked & { kind: "repair"; repairId: number })
  | (Asked & { kind: "erasure"; erasureId: string });

export interface ApprovalAnswer {
  approvalId: string;
  outcome: "approved" | "declined" | "withdrawn";
  /** For example "Run 2 requests: approved by ben@example.org". */
  sentence: string;
  /** The job of an approved release. */
  jobId: string | null;
  repairId: number | null;
  erasureId: string | null;
}
