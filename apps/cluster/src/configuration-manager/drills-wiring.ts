/** Connects the drills to the rest of the manager. These are the operations available to a drill. Each works as it does for an administrator. */
import { text } from "node:stream/consumers";
import { isAlive as isProcessAlive, readProcessRecord } from "../adapters/supervisor/index.ts";
import { drillAction } from "../node-agent/requests/drill-helper.ts";
import { allowsDrills } from "../runtime/configuration/cluster-file.ts";
import { portsOf } from "../runtime/ports.ts";
import { recordProcess } from "../runtime/record-process.ts";
import { AdministrationError } from "./api/actor.ts";
import type { ApplicationVersions } from "./application/versions/application-versions.ts";
import type { Base } from "./base-wiring.ts";
import { messagesPath, parseMessages, readMessages } from "./incidents/drill-control/drill-ledger.ts";
import { DrillRuns, type DrillRunsParts, type DrillTools } from "./incidents/drill-control/drill-runs.ts";
import type { ClusterView } from "./overview/summary/cluster-view.ts";
import type { Replication } from "./replication-wiring.ts";
import type { Security } from "./security-wiring.ts";
import type { DrillLeft } from "./storage/drill-record.ts";

const PROCESS = "drill";
/** Copying a database takes longest. */
const ACTION_LIMIT_MS = 120_000;
const MESSAGES_BYTES_MAX = 1024 * 1024;

export function drillRunsOf(base: Base, tools: DrillTools): DrillRuns {
  const { cluster, server, feed, memory } = base;
  const { layout, environment, log } = server;
  const ports = portsOf(cluster.portBase);
  return new DrillRuns({
    isAllowed: () => allowsDrills(cluster),
    assignment: {
      data: environment.data,
      clientUrl: `http://127.0.0.1:${ports.clientApi}`,
      portBase: cluster.portBase,
      hasSeveralHosts: cluster.host !== undefined,
    },
    feed,
    log,
    node: environment.node,
    memory,
    recordProcess: (pid) => recordProcess(layout.run, PROCESS, pid),
    follow: (left) => follow(base, left),
    tools,
  });
}

/** The nodes of the first host share its folder and ports, so one agent acts for all of them. */
const actingAgent = ({ nodes }: Base, node: string): string =>
  nodes.isLocal(node) ? (nodes.all.find(({ name }) => nodes.isLocal(name))?.name ?? node) : node;

/** Liveness is read first, so that the last messages of a process that has exited are not missed. */
async function follow(
  { nodes, agents, server }: Base,
  { node, drillId }: DrillLeft,
): ReturnType<DrillRunsParts["follow"]> {
  let isAlive = false;
  try {
    if (nodes.isHere(node)) {
      const record = readProcessRecord(server.layout.run, PROCESS);
      return {
        isAlive: record !== undefined && isProcessAlive(record),
        messages: readMessages(server.environment.data, drillId),
      };
    }
    const output = await agents.ask(node, drillAction, { action: "pidOf", input: JSON.stringify([PROCESS]) });
    isAlive = typeof (JSON.parse(output) as { value: unknown }).value === "number";
    const messages = parseMessages(
      await text(agents.read(node, messagesPath(drillId), { bytesMax: MESSAGES_BYTES_MAX })),
    );
    return { isAlive, messages };
  } catch {
    // Its host is down, or the drill has reported nothing yet.
    return { isAlive, messages: [] };
  }
}

export function drillToolsOf(
  base: Base,
  { rejuvenation, degrees }: Replication,
  applications: ApplicationVersions,
  { clients, blocks, convictions }: Security,
  view: ClusterView,
): DrillTools {
  const { membership, regulator, state, agents } = base;
  const actor = { name: "drill", role: "admin", via: "local" } as const;
  return {
    replaceServer: (name, entry, isLasting) => membership.replace(name, entry, isLasting),
    drain: (servers) => regulator.drain(servers),
    endDrain: (servers) => regulator.endDrain(servers),
    addClient: (client, roles) => clients.add(client, roles, actor),
    async revokeClient(client) {
      // The drill has the only copy of the key, so it need not wait for a regulator that it may have killed.
      await clients.revoke(client).catch((error: unknown) => {
        if (!(error instanceof AdministrationError && error.code === "unavailable")) throw error;
      });
    },
    unblock: async (host) => void (await blocks.unblock({ host }, actor)),
    readObject: async (object) => void (await state.describe(object)),
    renew: (servers) => void rejuvenation.ask(servers, actor, { standIns: false }),
    wantedOf: (component) => degrees.wantedOf(component),
    async wantServers(component, count) {
      const { planId, version } = await degrees.plan({ component, unit: "count", target: count }, actor);
      await degrees.apply({ planId, version }, actor);
    },
    currentVersion: () => applications.current,
    deploy: async (hash) => void (await applications.deploy({ hash, trialRequests: 0 }, actor)),
    rollBack: async () => void (await applications.rollBack(undefined, actor)),
    status: () => view.status(),
    async onHost(server, action, input) {
      const node = membership.nodeOf(server);
      if (node === undefined) throw new Error(`there is no server named ${server}`);
      return agents.ask(actingAgent(base, node), drillAction, { action, input }, { timeoutMs: ACTION_LIMIT_MS });
    },
    convictions: () => convictions.list(),
    dismiss: (name) => convictions.dismiss(name, actor),
  };
}
