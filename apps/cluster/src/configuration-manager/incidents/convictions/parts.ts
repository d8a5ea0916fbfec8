/** What the replacement of convicted servers needs from the rest of the manager. */
import type { Incidents } from "../records/incidents.ts";
import type { RestartCheck } from "../../cluster/rejuvenation/restart-check.ts";
import type { Registry } from "../../membership/registry.ts";
import type { RegulatorLink } from "../../links/regulator-link.ts";
import type { StateLink } from "../../links/state-link.ts";
import type { DisruptionGate } from "../../membership/disruption-gate.ts";
import type { Membership } from "../../membership/membership.ts";
import type { Isolation } from "../isolation/isolation.ts";
import type { ManagerDatabase } from "../../storage/database.ts";
import type { ManagerFeed } from "../../storage/feed.ts";
import type { MemoryPart } from "../../storage/memory.ts";
import type { JobRunner } from "../../cluster/jobs/runner.ts";

export interface ConvictionParts {
  readonly memory: MemoryPart<"convictions">;
  readonly database: Pick<ManagerDatabase, "answering">;
  readonly feed: Pick<ManagerFeed, "record">;
  readonly incidents: Pick<Incidents, "report" | "close">;
  readonly registry: Pick<Registry, "server" | "of" | "node">;
  readonly membership: Pick<Membership, "find" | "nodeOf" | "orderRebuild" | "replace" | "version">;
  readonly regulator: Pick<RegulatorLink, "configure" | "drain" | "endDrain">;
  readonly isolation: Pick<Isolation, "capture" | "hasArchive">;
  readonly state: Pick<StateLink, "placement">;
  readonly gate: Pick<DisruptionGate, "obstacleTo">;
  readonly jobs: JobRunner;
  readonly restartProblem: RestartCheck;
}
