/** The objects of the base layer. A subject names those that it needs. */
import type { Logger } from "pino";
import type { ClusterFile } from "../../runtime/configuration/cluster-file.ts";
import type { ServerProcess } from "../../runtime/server-process.ts";
import type { Membership } from "../membership/membership.ts";
import type { Registry } from "../membership/registry.ts";
import type { ManagerDatabase } from "../storage/database.ts";
import type { ManagerFeed } from "../storage/feed.ts";
import type { RegulatorLink } from "./regulator-link.ts";
import type { StateLink } from "./state-link.ts";

interface BaseLayer {
  readonly server: ServerProcess;
  readonly cluster: ClusterFile;
  readonly log: Logger;
  readonly database: ManagerDatabase;
  readonly feed: ManagerFeed;
  readonly registry: Registry;
  readonly membership: Membership;
  readonly regulator: RegulatorLink;
  readonly state: StateLink;
}

export type BaseParts<Name extends keyof BaseLayer> = Pick<BaseLayer, Name>;
