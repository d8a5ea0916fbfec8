/** The administration API: one line per subject. The console and the CLI import only its type. */
import {
  maintenanceProcedures,
  silenceProcedures,
  subscriptionProcedures,
  unsubscribeRoute,
} from "./alerts/procedures.ts";
import type { Route } from "./api/server.ts";
import { router } from "./api/trpc.ts";
import { applicationProcedures } from "./applications/procedures.ts";
import type { AuditLog } from "./audit/audit.ts";
import { auditProcedures } from "./audit/procedures.ts";
import { backtestProcedures } from "./backtest/procedures.ts";
import { backupRoute } from "./backups/backup-relay.ts";
import { backupProcedures } from "./backups/procedures.ts";
import { hostProcedures } from "./blocks/procedures.ts";
import { clientProcedures } from "./clients/procedures.ts";
import { convictionProcedures } from "./convictions/procedures.ts";
import { Exports } from "./data-export/exports.ts";
import { objectNames } from "./data-export/object-names.ts";
import { dataProcedures } from "./data-export/procedures.ts";
import { degreeProcedures } from "./degrees/procedures.ts";
import { detectorProcedures } from "./detectors/procedures.ts";
import { drillProcedures } from "./drill-control/procedures.ts";
import { effectProcedures } from "./effects/procedures.ts";
import { healthProcedures } from "./health/procedures.ts";
import { ChangeFeed } from "./history/change-feed.ts";
import { historyProcedures } from "./history/procedures.ts";
import { HistorySearch } from "./history/search.ts";
import { IncidentRecords } from "./incidents/incident-records.ts";
import { incidentProcedures } from "./incidents/procedures.ts";
import { archiveRoute } from "./isolation/archive-download.ts";
import { isolationProcedures } from "./isolation/procedures.ts";
import type { Manager } from "./manager.ts";
import { Masters } from "./masters/masters.ts";
import { masterProcedures } from "./masters/procedures.ts";
import { monitoringProcedures } from "./monitoring/procedures.ts";
import { nodeProcedures } from "./nodes/procedures.ts";
import { ClusterView } from "./overview/cluster-view.ts";
import { clusterProcedures } from "./overview/procedures.ts";
import type { People } from "./people/people.ts";
import { peopleProcedures } from "./people/procedures.ts";
import type { SingleSignOnProvider } from "./people/single-sign-on.ts";
import { moveProcedures } from "./placement/procedures.ts";
import { quarantineProcedures } from "./quarantine/procedures.ts";
import { Replays } from "./quarantine/replays.ts";
import { repairProcedures } from "./repairs/procedures.ts";
import { requestProcedures } from "./requests/procedures.ts";
import { Requests } from "./requests/request-history.ts";
import { retentionProcedures } from "./retention/procedures.ts";
import { rotationProcedures } from "./rotation/procedures.ts";
import { ruleProcedures } from "./rules/procedures.ts";
import { reachedRoute, senderProcedures } from "./senders/procedures.ts";
import { serverProcedures } from "./servers/procedures.ts";
import { Servers } from "./servers/servers.ts";
import { configProcedures } from "./settings/procedures.ts";
import { Checklist } from "./setup/checklist.ts";
import { setupProcedures } from "./setup/procedures.ts";
import { signatureProcedures } from "./signatures/procedures.ts";
import { Corruption } from "./state-explorer/corruption.ts";
import { ObjectValues } from "./state-explorer/object-values.ts";
import { stateProcedures } from "./state-explorer/procedures.ts";
import { StateExplorer } from "./state-explorer/state-explorer.ts";
import { VersionSearch } from "./state-explorer/version-search.ts";
import type { ApiTokens } from "./tokens/api-tokens.ts";
import { tokenProcedures } from "./tokens/procedures.ts";

/** What the API needs besides the manager's own objects. */
export interface ApiParts {
  readonly audit: AuditLog;
  readonly tokens: ApiTokens;
  readonly people: People;
  readonly singleSignOn: SingleSignOnProvider;
}

export function administrationRouter(manager: Manager, { audit, tokens, people, singleSignOn }: ApiParts) {
  const { database, alerts, rules, signatures, rejuvenation } = manager;
  const { backups, retention, history, checks } = manager.storedData;
  const explorer = new StateExplorer(manager, retention);
  const values = new ObjectValues(manager);
  const search = new HistorySearch({ history, values, state: manager.state, applications: manager.applications });
  const exports = new Exports({
    history: manager.storedData.history,
    names: objectNames(manager.state),
    applications: manager.applications,
    bundles: manager.server.layout.applications,
  });
  return router({
    applications: applicationProcedures(manager.applications),
    audit: auditProcedures(audit),
    backtests: backtestProcedures(rules.backtests),
    backups: backupProcedures(backups),
    clients: clientProcedures(manager.clients),
    cluster: clusterProcedures(new ClusterView(manager, backups), manager.traffic, manager.feed),
    config: configProcedures(manager.configuration.settings),
    convictions: convictionProcedures(manager.convictions),
    data: dataProcedures(exports),
    degrees: degreeProcedures(manager.advice, manager.degrees),
    detectors: detectorProcedures(manager.detectors),
    drills: drillProcedures(manager.drills),
    effects: effectProcedures(manager.effects),
    health: healthProcedures(manager.history),
    history: historyProcedures(search, checks, new ChangeFeed({ history, applications: manager.applications })),
    hosts: hostProcedures(manager.blocks, signatures),
    incidents: incidentProcedures(new IncidentRecords(database, (finding) => alerts.silences.until(finding))),
    isolation: isolationProcedures(manager.isolation),
    maintenance: maintenanceProcedures(alerts),
    masters: masterProcedures(new Masters(manager)),
    monitoring: monitoringProcedures(manager.monitoring),
    nodes: { ...nodeProcedures(manager.joining), ...moveProcedures(manager.moves) },
    people: peopleProcedures(singleSignOn, people),
    quarantine: quarantineProcedures(manager.quarantine, new Replays(manager)),
    repairs: repairProcedures(manager.repairs),
    requests: requestProcedures(new Requests(manager, retention, search)),
    retention: retentionProcedures(retention),
    rotation: rotationProcedures(manager.rotation),
    rules: ruleProcedures(rules),
    senders: senderProcedures(manager.consoleAddress, alerts.senders, (channel) => alerts.retryNow(channel)),
    servers: serverProcedures(new Servers(manager), rejuvenation),
    setup: setupProcedures(new Checklist(manager), manager),
    signatures: signatureProcedures(signatures, rules.backtests),
    silences: silenceProcedures(alerts),
    state: stateProcedures(values, explorer, new VersionSearch(manager), new Corruption(manager)),
    subscriptions: subscriptionProcedures(alerts),
    tokens: tokenProcedures(tokens),
  });
}

export type AdministrationRouter = ReturnType<typeof administrationRouter>;

export const administrationRoutes = (manager: Manager, { audit }: ApiParts): Route[] => [
  archiveRoute(manager.isolation, audit),
  backupRoute(manager.storedData.relay),
  reachedRoute(manager.consoleAddress),
  unsubscribeRoute(manager.alerts, audit),
];
