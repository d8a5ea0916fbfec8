/** The state of one acceptance test server. */
import type { ServerName } from "@redoubt/shared";
import type { Applications } from "../applications.ts";
import type { Step as StepOf } from "../core.ts";
import type { Candidates } from "./candidates.ts";
import type { EpochTable } from "./epochs.ts";
import type { ShadowRuns } from "./shadow-runs.ts";
import type { AcceptanceTestServerDependencies, AcceptanceTestServerEffect } from "./types.ts";

/** One step of this core. */
export type Step = StepOf<AcceptanceTestServerEffect>;

export interface Engine {
  readonly dependencies: AcceptanceTestServerDependencies;
  readonly applications: Applications;
  masters: readonly ServerName[];
  readonly epochs: EpochTable;
  readonly candidates: Candidates;
  readonly shadows: ShadowRuns;
  /** Candidates with a timer: being fetched, or waiting for a resend. */
  readonly timed: Set<string>;
  followAt: number;
  checkAt: number | undefined;
}
