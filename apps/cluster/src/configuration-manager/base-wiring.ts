/** Constructs what all sections of the manager use: its storage, its view of the nodes and servers, and its links to them. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import type { CertificateAuthority } from "../adapters/certificates/index.ts";
import { loadApplication } from "../applications/load-application.ts";
import type { ClusterFile } from "../runtime/configuration/cluster-file.ts";
import type { ServerProcess } from "../runtime/server-process.ts";
import { Staff } from "./access/staff/staff.ts";
import { consoleAddressOf } from "./alerts/senders/console-address.ts";
import { Pseudonyms } from "./api/pseudonyms.ts";
import { systemClock } from "./cluster/jobs/clock.ts";
import { JobRunner } from "./cluster/jobs/runner.ts";
import { Agents } from "./cluster/nodes/agents.ts";
import { NodeRecords } from "./cluster/nodes/node-records.ts";
import { restoreSettings } from "./cluster/settings/cluster-settings.ts";
import { Incidents } from "./incidents/records/incidents.ts";
import { ErasureLink } from "./links/erasure-link.ts";
import { RegulatorLink } from "./links/regulator-link.ts";
import { StateLink } from "./links/state-link.ts";
import { CertificateIssuer, readMembershipKey } from "./membership/certificates.ts";
import { Membership } from "./membership/membership.ts";
import { Registry } from "./membership/registry.ts";
import { TrafficView } from "./overview/health/traffic.ts";
import type { ManagerStorage } from "./storage/database.ts";
import { ManagerFeed } from "./storage/feed.ts";
import { MemoryFile } from "./storage/memory.ts";
import { secretOf } from "./storage/secret-settings.ts";

export type Base = ReturnType<typeof baseOf>;

export function baseOf(
  server: ServerProcess,
  cluster: ClusterFile,
  authority: CertificateAuthority,
  { database, guards, shared }: ManagerStorage,
) {
  const { layout, environment, log } = server;
  const { contract } = loadApplication(join(layout.applications, cluster.application));
  const memory = new MemoryFile(layout.managerMemory(cluster.nodes[0]?.name ?? environment.node), shared);
  restoreSettings(environment.data, cluster, memory);
  const certificates = new CertificateIssuer(authority, memory);
  const feed = new ManagerFeed(database, log);
  const nodes = new NodeRecords(cluster, memory, environment.node);
  const registry = new Registry(cluster, memory, environment.server);
  const membership = new Membership({
    cluster,
    memory,
    server,
    certificates,
    signingKey: readMembershipKey(layout.authority),
    onPlaced: (placement) => registry.expect(placement),
  });
  return {
    server,
    cluster,
    database,
    guards,
    contract,
    memory,
    certificates,
    feed,
    nodes,
    registry,
    membership,
    jobs: new JobRunner({ memory, log, clock: systemClock, isShuttingDown: () => existsSync(layout.ending) }),
    incidents: new Incidents(database, feed, log),
    agents: new Agents({
      send: (node, message) => server.send(node, message),
      clockOffsetMs: (node) => registry.node(node)?.clockOffsetMs,
    }),
    regulator: new RegulatorLink({ cluster, server, memory, membership, registry }),
    state: new StateLink(server, membership, registry),
    erasure: new ErasureLink({
      sendToMasters: (message) => {
        for (const master of membership.of("state-master")) server.send(master.server, message);
      },
      holders: () =>
        [...membership.of("state-replica"), ...membership.of("traffic-regulator")].map(({ server }) => {
          const view = registry.server(server);
          return { server, counters: view?.state === "up" ? view.health?.counters : undefined };
        }),
    }),
    traffic: new TrafficView(feed, database),
    staff: new Staff(),
    consoleAddress: consoleAddressOf({ cluster, server, database }),
    // Their key follows from the alerts' key, which all managers and backups have, and which a rotation replaces.
    pseudonyms: new Pseudonyms(secretOf(join(layout.secrets, "webhook-key"))),
  };
}
