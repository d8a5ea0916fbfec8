/** The manager's objects, including the manager itself, that administration responses are built from. */
import type { ContractJson } from "@redoubt/application";
import type { ClusterFile } from "../../runtime/configuration/cluster-file.ts";
import type { ServerProcess } from "../../runtime/server-process.ts";
import type { ClusterHealth } from "../administration/index.ts";
import type { ApplicationVersions } from "../applications/application-versions.ts";
import type { StoredData } from "../stored-data.ts";
import type { Convictions } from "../convictions-wiring.ts";
import type { Degrees } from "../degrees/degrees.ts";
import type { Registry } from "../membership/registry.ts";
import type { StorageMarks } from "../health/storage-marks.ts";
import type { TrafficView } from "../health/traffic.ts";
import type { LeaseHolders } from "../links/lease-holders.ts";
import type { RegulatorLink } from "../links/regulator-link.ts";
import type { StateLink } from "../links/state-link.ts";
import type { Membership } from "../membership/membership.ts";
import type { Agents } from "../nodes/agents.ts";
import type { NodeRecords } from "../nodes/node-records.ts";
import type { Moves } from "../placement/moves.ts";
import type { Blocks } from "../blocks/blocks.ts";
import type { Signatures } from "../signatures/signatures.ts";
import type { ManagerDatabase } from "../storage/database.ts";
import type { ManagerFeed } from "../storage/feed.ts";

export interface PortParts {
  readonly cluster: ClusterFile;
  readonly contract: ContractJson;
  readonly applications: ApplicationVersions;
  readonly server: ServerProcess;
  readonly database: ManagerDatabase;
  readonly feed: ManagerFeed;
  readonly nodes: NodeRecords;
  readonly agents: Agents;
  readonly moves: Pick<Moves, "isArriving">;
  readonly registry: Registry;
  readonly membership: Membership;
  readonly degrees: Degrees;
  readonly regulator: RegulatorLink;
  readonly state: StateLink;
  readonly marks: StorageMarks;
  readonly holders: LeaseHolders;
  readonly traffic: TrafficView;
  readonly blocks: Blocks;
  readonly signatures: Signatures;
  readonly monitoring: { readonly health: ClusterHealth };
  readonly storedData: StoredData;
  readonly convictions: Pick<Convictions, "list">;
}
