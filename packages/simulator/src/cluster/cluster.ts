/** Builds the cores of a simulated cluster, and holds the few details of their types that the world needs. */
import type { AdversaryTools } from "@redoubt/adversary";
import { indexLayoutOf, pinnedReadsOf, userOf } from "@redoubt/application/internal";
import {
  type ApplicationPort,
  composeReply,
  computeRequestId,
  createAcceptanceTestServer,
  createExecutionServer,
  createStateMaster,
  createStateReplica,
  createTrafficRegulator,
  type DigestedSummary,
  digestInput,
  digestReply,
  digestText,
  gathererSettings,
  type Hasher,
  isSameRegulatorState,
  isSameState,
  type MemoryRows,
  memoryStorage,
  type RegulatedApplication,
  type ReplicaMemory,
  type StateReplicaConfiguration,
  type StateReplicaDependencies,
  summarize,
} from "@redoubt/protocol";
import {
  type Batch,
  type Component,
  type Digest,
  FIRST_IDENTITY,
  type RequestId,
  type ServerName,
} from "@redoubt/shared";
import { ACCOUNTS, accountName, bankPort, isHeld, ordinaryPayments, paymentProblems, SECOND_VERSION } from "../bank.ts";
import { boardGenesis, boardPort } from "../board/application.ts";
import { boardOf, firstVersionOf } from "../board/versions.ts";
import type { StoredChange } from "../observation/observation.ts";
import type { SeededRandom } from "../random.ts";
import type { HostCore, HostPlan } from "../runtime/host.ts";
import { type DeploymentPlan, deployedVersions } from "./deployment.ts";
import type { ManagerPlan } from "./manager.ts";
import { secretsFoundBy, type Testers } from "./workers.ts";

/** Worlds are small, so a few concurrent requests count as overload, and leases move in many worlds. */
const OVERLOAD = { running: 2, sustainedMs: 100, requestsMin: 6 };

export interface ClusterShape {
  /** The application to serve; the bank by default. */
  readonly application?: "board";
  /** The replicas keep the indexes that only the board's reads use. */
  readonly hasLocalIndexes?: boolean;
  /** A version of the board with other indexes is deployed. */
  readonly deployment?: DeploymentPlan;
  readonly profile: "optimized" | "basic";
  readonly faultsTolerated: number;
  readonly executionServers: number;
  readonly replicas: number;
  /** How many of them are members initially; all by default. */
  readonly wantedMembers?: number;
  readonly masters: number;
  /** All but one are standbys. Default 1. */
  readonly regulators?: number;
  readonly acceptanceTestServers: number;
  /** How often a replica reads its whole disk. */
  readonly scrubPeriodMs?: number;
  /** Switches repeatedly between two versions of the application. */
  readonly changesVersions?: boolean;
  /** How long some operations are held when quarantined, in milliseconds. If absent, all are rejected. */
  readonly holdMs?: number;
  /** The regulator generalises attacks. Otherwise it keeps only exact signatures. */
  readonly learns?: boolean;
  /** Even smaller windows for the masters. */
  readonly masterWindow?: {
    readonly keptSlotsMax: number;
    readonly streamSlotsMax: number;
    readonly lagSlotsMax: number;
  };
  /** Scales the work that the regulator keeps in flight. */
  readonly windowScale?: number;
  /** End users may call the bank, and the regulator looks for the cause of a failed payment. */
  readonly isPublic?: boolean;
  /** Reads are derived: the replicas compute their replies. */
  readonly derivesReads?: boolean;
  /** The time that a replica's test thread takes for such a reply, instead of at most a millisecond. */
  readonly deriveMs?: number;
  /** The age at which history is dropped. If absent, everything is kept. */
  readonly retentionMs?: number;
  /** The manager orders erasures. */
  readonly erases?: boolean;
  /** Empty replicas start from a snapshot, although the state is small. */
  readonly joinsFromSnapshots?: boolean;
}

/** Infrequent, because scrubbing is expensive. Worlds with disk faults scrub more often. */
const SCRUB_PERIOD_MS = 10_000;

/** Replaces the real core, to show that the checkers detect a broken one. */
export type WrapCore = (core: HostCore, server: ServerName, component: Component) => HostCore;

export interface SimulatedCluster {
  readonly hosts: readonly HostPlan[];
  readonly manager: ManagerPlan;
  /** The capabilities of an intruder in a server's process. */
  readonly toolsOf: (process: string) => AdversaryTools;
  readonly changesOn: (disk: readonly unknown[]) => StoredChange[];
  /** Gives this server's next journal a new identity. */
  readonly journalLost: (server: ServerName) => void;
  readonly requestIdOf: (client: string, key: string, operation: string, inputText: string) => RequestId;
  readonly digestReplyBody: (status: number, bodyText: string) => Digest;
  readonly admission: (
    exchange: string,
    client: string,
    address: string,
    operation: string,
    key: string,
    inputText: string,
  ) => { kind: string };
}

const named = (component: Component, count: number): ServerName[] =>
  Array.from({ length: count }, (_, index) => `${component}-${index + 1}`);

/** Cores differ in their inputs and effects; the world gives each only its own. */
const asHostCore = (core: unknown): HostCore => core as HostCore;

/** Names the masters' journals: the initial ones share a name, and each replacement for a lost one gets its own. */
function masterJournals({ masterWindow, joinsFromSnapshots }: ClusterShape) {
  const lost = new Map<ServerName, number>();
  return {
    journalLost: (server: ServerName) => void lost.set(server, (lost.get(server) ?? 0) + 1),
    identify: (server: ServerName) => ({
      journalIdentity: lost.has(server) ? `journal ${lost.get(server)} of ${server}` : FIRST_IDENTITY,
      hasDatabase: true,
      window: { ...MASTER_WINDOW, ...masterWindow },
      ...(joinsFromSnapshots && { joinLimits: { objectsMin: 1, slotsMin: 20, patienceMs: 700 } }),
    }),
  };
}

/** Small, so that journals are truncated, entries forgotten and old decisions looked up within a short run. */
const MASTER_WINDOW = { keptSlotsMax: 48, truncateSlots: 16, markRecords: 16, streamSlotsMax: 32, applySlots: 2 };

/** Every second process of a member gets tiny caches, so that it has to read from disk. */
function drawMemory(random: SeededRandom): ReplicaMemory {
  const draw = (): number => (random.chance(0.5) ? 1 : 16_384 + random.below(262_144));
  if (!random.chance(0.5)) return { headBytesMax: 2 ** 24, recordBytesMax: 2 ** 24 };
  const [headBytesMax, recordBytesMax] = [draw(), draw()];
  return { headBytesMax, recordBytesMax, coldReadsMax: 1 + (recordBytesMax % 8) };
}

/** Every server has the second version from the start; the regulator admits under it once the manager activates it. */
const versionsOf = (shape: ClusterShape, hasher: Hasher) => ({
  application: shape.application === "board" ? boardPort(hasher, firstVersionOf(shape)) : bankPort(hasher),
  otherVersions: shape.changesVersions
    ? [bankPort(hasher, SECOND_VERSION)]
    : deployedVersions(shape).map((version) => boardPort(hasher, version)),
});

/** As the regulator sees it. */
const regulate = (
  port: ApplicationPort,
  { holdMs, application, isPublic, derivesReads }: ClusterShape,
): RegulatedApplication => ({
  ...port,
  operationOf: (name) => ({
    allow: application === "board" ? ["user"] : isPublic ? ["anonymous"] : [],
    ...(holdMs !== undefined && isHeld(name) ? { holdMs } : {}),
  }),
  validate: (operation, inputText) => (operation === "pay" ? paymentProblems(inputText) : []),
  derivedReads: new Set(derivesReads ? ["read"] : []),
  ...(application === "board" && {
    indexLayout: indexLayoutOf(boardOf(port.version).contract),
    pinnedReads: pinnedReadsOf(boardOf(port.version).contract),
  }),
  hasUsers: application === "board" || isPublic === true,
  ...(isPublic && { ordinaryInputs: (_operation: string, inputText: string) => ordinaryPayments(inputText) }),
  genesisObjects:
    application === "board"
      ? boardGenesis(port.version)
      : Array.from({ length: ACCOUNTS }, (_, account) => accountName(account)),
});

type Creator = (
  self: ServerName,
  process: string,
  rows: MemoryRows,
  openView?: StateReplicaDependencies["openView"],
) => unknown;

function replicaPlan(
  { joinsFromSnapshots }: ClusterShape,
  dependencies: Omit<StateReplicaDependencies, "rows">,
  names: Pick<StateReplicaConfiguration, "self" | "masters" | "trafficRegulator">,
): Partial<HostPlan> {
  const createGatherer: HostPlan["createGatherer"] = (missing, rows) =>
    asHostCore(createStateReplica({ ...dependencies, rows }, { ...names, ...gathererSettings(missing) }));
  return { isSameState, hasher: dependencies.hasher, ...(joinsFromSnapshots && { createGatherer }) };
}

export function buildCluster(
  shape: ClusterShape,
  hasher: Hasher,
  random: SeededRandom,
  clients: readonly string[],
  { wrapCore = (core) => core, ...world }: Testers & { readonly wrapCore?: WrapCore } = {},
): SimulatedCluster {
  const { application, otherVersions } = versionsOf(shape, hasher);
  const [masters, members] = [named("state-master", shape.masters), named("state-replica", shape.replicas)];
  const executionServers = named("execution-server", shape.executionServers);
  const testers = shape.profile === "basic" ? shape.acceptanceTestServers : 0;
  const acceptanceTestServers = named("acceptance-test-server", testers);
  const trafficRegulator = "traffic-regulator-1";
  const signatureOf = (key: string, digest: string): string => digestText(hasher, `signature of ${key}`, digest);
  const credentialOf = (client: string): Digest => digestText(hasher, "credential", client);
  let [keys, journals] = [0, 0];
  const { journalLost, identify } = masterJournals(shape);
  const common = { hasher, application, otherVersions };
  const creators: Readonly<Partial<Record<Component, Creator>>> = {
    "traffic-regulator": (self) =>
      createTrafficRegulator(
        {
          hasher,
          random,
          verifySignature: (publicKey, digest, signature) => signatureOf(publicKey, digest) === signature,
          makeKey: () => digestText(hasher, "key", `${keys++}/${random()}`),
        },
        {
          self,
          masters,
          application: regulate(application, shape),
          otherVersions: otherVersions.map((each) => regulate(each, shape)),
          clientDeadlineMs: 1_200,
          overload: OVERLOAD,
          windowScale: shape.windowScale,
        },
      ),
    "execution-server": (self, process) =>
      createExecutionServer(
        { hasher, application, otherVersions, random, sign: (digest) => signatureOf(process, digest) },
        { self, trafficRegulator },
      ),
    "state-replica": (self, _process, rows, openView) =>
      createStateReplica(
        {
          ...common,
          rows,
          findSecrets: (change) => secretsFoundBy(world, self, change),
          ...(openView && { openView }),
        },
        { ...replicaSettings(shape, hasher, random, `${self}/${journals++}`), self, masters, trafficRegulator },
      ),
    "state-master": (self, _process, rows) =>
      createStateMaster({ hasher, random, storage: memoryStorage(rows) }, { ...identify(self), self, masters }),
    "acceptance-test-server": (self) => createAcceptanceTestServer(common, { self, masters, trafficRegulator }),
  };
  const plan = (component: Component, servers: readonly ServerName[]): HostPlan[] =>
    servers.map((server) => ({
      server,
      component,
      create: (life, ...store) =>
        wrapCore(asHostCore(creators[component]?.(server, `${server}/${life}`, ...store)), server, component),
      ...(component === "state-replica" && replicaPlan(shape, common, { self: server, masters, trafficRegulator })),
      ...(component === "traffic-regulator" ? { isSameState: isSameRegulatorState } : {}),
    }));
  return {
    hosts: [
      ...plan("state-master", masters),
      ...plan("state-replica", members),
      ...plan("acceptance-test-server", acceptanceTestServers),
      ...plan("execution-server", executionServers),
      ...plan("traffic-regulator", named("traffic-regulator", shape.regulators ?? 1)),
    ],
    manager: {
      executionServers,
      acceptanceTestServers,
      members,
      masters,
      wantedMembers: shape.wantedMembers ?? shape.replicas,
      faultsTolerated: shape.faultsTolerated,
      profile: shape.profile,
      learns: shape.learns === true,
      versions: [application, ...(shape.changesVersions ? otherVersions : [])].map(({ version }) => version),
      clients: clients.map((name) => ({ id: name, name, keyHash: credentialOf(name), roles: ["client"] })),
    },
    toolsOf: (process) => ({ hasher, sign: (digest) => signatureOf(process, digest) }),
    changesOn: changeReader(hasher),
    journalLost,
    requestIdOf: (client, key, operation, inputText) =>
      computeRequestId(hasher, client, key, operation, digestInput(hasher, inputText)),
    digestReplyBody: (status, bodyText) => digestReply(hasher, composeReply(status, bodyText)),
    admission: (exchange, client, address, operation, key, inputText) => {
      const id = userOf(client);
      const sender = id === undefined ? { credentialDigest: credentialOf(client) } : { endUser: { id } };
      return { kind: "admit", exchange, ...sender, address, operation, key, inputText };
    },
  };
}

/** Lists the entries of the batches among journal records. A batch on several disks is hashed once. */
function changeReader(hasher: Hasher): SimulatedCluster["changesOn"] {
  const summaries = new WeakMap<Batch, DigestedSummary>();
  return (disk) =>
    disk.flatMap((durable) => {
      const { kind, batch } = durable as { kind: string; batch: Batch };
      if (kind !== "accepted" && kind !== "fetched") return [];
      const summary = summaries.get(batch) ?? summarize(hasher, batch);
      summaries.set(batch, summary);
      const { digest, manifest } = summary;
      return manifest.map(({ replyDigest }, index) => ({
        how: kind,
        digest,
        replyDigest,
        record: batch[index] ?? batch[0],
      }));
    });
}

/** `journal` is unique per process, so that no two empty disks get the same name. */
const replicaSettings = (
  { profile, scrubPeriodMs = SCRUB_PERIOD_MS }: ClusterShape,
  hasher: Hasher,
  random: SeededRandom,
  journal: string,
) => ({
  memory: drawMemory(random.fork(`memory of ${journal}`)),
  // Some lists of a settlement fill several messages.
  promisedBytesMax: random.fork(`promises of ${journal}`).pick([1, 6_000, 1_000_000]),
  hostsAcceptanceTests: profile === "optimized",
  journalIdentity: digestText(hasher, "journal", journal),
  keepsEverything: true,
  scrubPeriodMs,
  transferBytesPerSecond: 32 * 1024 * 1024,
});
