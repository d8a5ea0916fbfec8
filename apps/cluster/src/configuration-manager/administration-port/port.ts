/**
 * The interface between the administration API's procedures and the manager's objects. A procedure authenticates,
 * authorizes, validates and audits a call, so the objects do not check shapes or roles again. They get the actor where
 * the result depends on the caller, as for the two-person rule. An `AdministrationError` is shown to the operator. Any
 * other error is a bug, and is shown without details.
 */

import { ApiTokens } from "../tokens/api-tokens.ts";
import type { People } from "../people/people.ts";
import { SingleSignOnDesk } from "../people/single-sign-on.ts";
import type { Manager } from "../manager.ts";
import { readMembershipKey } from "../membership/certificates.ts";
import { AuditLog } from "../audit/audit.ts";
import { AuditHead } from "../audit/audit-head.ts";
import { ClusterView } from "../overview/cluster-view.ts";
import { IncidentRecords } from "../incidents/incident-records.ts";
import { Quarantine } from "../quarantine/quarantine.ts";
import { Replays } from "../quarantine/replays.ts";
import { Requests } from "../requests/request-history.ts";
import { Servers } from "../servers/servers.ts";
import { Corruption } from "../state-explorer/corruption.ts";
import { Masters } from "../masters/masters.ts";
import { ObjectValues } from "../state-explorer/object-values.ts";
import { StateExplorer } from "../state-explorer/state-explorer.ts";
import { VersionSearch } from "../state-explorer/version-search.ts";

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
    joining: manager.joining,
    moves: manager.moves,
    traffic,
    servers: new Servers(manager),
    rejuvenation,
    history,
    isolation,
    convictions: manager.convictions,
    applications,
    degrees,
    advice,
    effects: manager.effects,
    quarantine: new Quarantine(manager),
    replays: new Replays(manager),
    blocks,
    rules: manager.rules,
    backtests: manager.rules.backtests,
    signatures: manager.signatures,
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
    monitor: manager.monitoring,
    heartbeat: manager.monitoring.heartbeat,
    backups: manager.storedData.backups,
    retention: manager.storedData.retention,
    backupRelay: manager.storedData.relay,
    people,
    singleSignOn: new SingleSignOnDesk({ secretsFolder: layout.secrets, console: consoleAddress }),
    drills,
  };
}

export type AdministrationPort = ReturnType<typeof openAdministrationPort>;
