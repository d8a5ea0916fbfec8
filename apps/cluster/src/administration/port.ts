/**
 * What the procedures call: for each subject the manager's object that does the work. A procedure authenticates, authorises, checks
 * its input and audits; the object may trust the shape of what it is handed and checks no roles again. Where a decision depends on
 * who asks (two persons, own subscriptions) the actor is handed over. What an operator can understand is thrown as
 * `AdministrationError`; anything else is a fault of ours and is shown without detail.
 */
import { AuditLog } from "../manager/administration-port/audit.ts";
import { AuditHead } from "../manager/administration-port/audit-head.ts";
import { ClusterView } from "../manager/administration-port/cluster.ts";
import { Corruption } from "../manager/administration-port/corruption.ts";
import { IncidentRecords } from "../manager/administration-port/incident-records.ts";
import { Masters } from "../manager/administration-port/masters.ts";
import { ObjectValues } from "../manager/administration-port/object-values.ts";
import { Quarantine } from "../manager/administration-port/quarantine.ts";
import { Requests } from "../manager/administration-port/request-history.ts";
import { Servers } from "../manager/administration-port/servers.ts";
import { StateExplorer } from "../manager/administration-port/state.ts";
import { VersionSearch } from "../manager/administration-port/version-search.ts";
import { ApiTokens } from "../manager/api-tokens.ts";
import { readMembershipKey } from "../manager/certificates.ts";
import type { Manager } from "../manager/manager.ts";
import type { People } from "../manager/people.ts";
import { SingleSignOnDesk } from "../manager/single-sign-on.ts";

export function openAdministrationPort(manager: Manager, people: People) {
  const {
    traffic,
    rejuvenation,
    isolation,
    applications,
    degrees,
    blocks,
    clients,
    alerts,
    consoleAddress,
    detectors,
    drills,
    advice,
    history,
  } = manager;
  const { layout } = manager.server;
  const auditHead = new AuditHead({
    file: layout.auditHead,
    cluster: manager.cluster.name,
    privateKey: readMembershipKey(layout.authority),
  });
  return {
    audit: new AuditLog(manager, auditHead),
    cluster: new ClusterView(manager),
    traffic,
    servers: new Servers(manager),
    rejuvenation,
    history,
    isolation,
    applications,
    degrees,
    advice,
    effects: manager.effects,
    quarantine: new Quarantine(manager),
    blocks,
    incidents: new IncidentRecords(manager),
    state: new StateExplorer(manager),
    values: new ObjectValues(manager),
    versions: new VersionSearch(manager),
    corruption: new Corruption(manager),
    masters: new Masters(manager),
    requests: new Requests(manager),
    tokens: new ApiTokens(manager.database),
    clients,
    alerts,
    senders: alerts.senders,
    consoleAddress,
    detectors,
    monitor: manager.monitoring.service,
    heartbeat: manager.monitoring.heartbeat,
    people,
    singleSignOn: new SingleSignOnDesk({ secretsFolder: layout.secrets, console: consoleAddress }),
    drills,
  };
}

export type AdministrationPort = ReturnType<typeof openAdministrationPort>;
