/** Constructs the subjects that decide who may call, and that deal with attacks and compromised servers. */
import { neverBlocked } from "../runtime/configuration/listener-settings.ts";
import { Clients } from "./access/clients/clients.ts";
import { UserNames } from "./access/end-users/user-names.ts";
import type { Alerts } from "./alerts/delivery/alerts.ts";
import { Load } from "./application/load/load.ts";
import type { Application } from "./application-wiring.ts";
import type { Base } from "./base-wiring.ts";
import { Rotation } from "./cluster/rotation/rotation.ts";
import { Convictions } from "./incidents/convictions/convictions.ts";
import { Detectors } from "./incidents/detectors/detectors.ts";
import { ArchiveIndex } from "./incidents/isolation/archive-index.ts";
import { Isolation } from "./incidents/isolation/isolation.ts";
import { Blocks } from "./quarantine/blocks/blocks.ts";
import { Quarantine } from "./quarantine/review/quarantine.ts";
import { Rules } from "./quarantine/rules/rules.ts";
import { Signatures } from "./quarantine/signatures/signatures.ts";
import type { Replication } from "./replication-wiring.ts";

export type Security = ReturnType<typeof securityOf>;

export function securityOf(base: Base, replication: Replication, application: Application, alerts: Alerts) {
  const { server, cluster, contract, database, memory, feed, incidents, jobs, staff } = base;
  const { nodes, agents, registry, membership, regulator, state } = base;
  const { gate, joining, control, restartProblem } = replication;
  const { applications } = application;
  const { history } = application.storedData;
  const blocks = new Blocks({ database, regulator, exemptAddresses: () => neverBlocked(cluster) });
  const signatures = new Signatures({ server, cluster, database, regulator, applications });
  const clients = new Clients(database, regulator, blocks, server);
  const userNames = new UserNames({ contract, applications, history });
  const isolation = new Isolation({
    database,
    registry,
    incidents,
    gate,
    archives: new ArchiveIndex({ folder: server.layout.isolated, nodes, registry, agents }),
    discard: (...order) => control.discard(...order),
  });
  return {
    blocks,
    signatures,
    clients,
    isolation,
    rules: new Rules({ server, database, regulator, applications }),
    load: new Load({ database, registry, regulator, clients, applications }),
    detectors: new Detectors({ database, incidents, membership, send: (node, message) => server.send(node, message) }),
    rotation: new Rotation({
      server,
      cluster,
      memory,
      jobs,
      nodes,
      agents,
      registry,
      membership,
      joining,
      clients,
      alerts,
      gate,
      restartProblem,
    }),
    convictions: new Convictions({
      database,
      memory,
      feed,
      incidents,
      jobs,
      registry,
      membership,
      regulator,
      state,
      gate,
      isolation,
      restartProblem,
    }),
    quarantine: new Quarantine({
      cluster,
      contract,
      database,
      feed,
      jobs,
      staff,
      regulator,
      state,
      applications,
      history,
      clients,
      signatures,
      userNames,
    }),
  };
}
