/** The administration API: one line per subject. The console and the CLI import only its type. */

import type { AuditLog } from "./access/audit/audit.ts";
import { auditProcedures } from "./access/audit/procedures.ts";
import { clientProcedures } from "./access/clients/procedures.ts";
import { EndUsers } from "./access/end-users/end-users.ts";
import { endUserProcedures } from "./access/end-users/procedures.ts";
import type { People } from "./access/people/people.ts";
import { peopleProcedures } from "./access/people/procedures.ts";
import type { SingleSignOnProvider } from "./access/people/single-sign-on.ts";
import type { Grants } from "./access/staff/grants.ts";
import type { ApiTokens } from "./access/tokens/api-tokens.ts";
import { tokenProcedures } from "./access/tokens/procedures.ts";
import {
  maintenanceProcedures,
  silenceProcedures,
  subscriptionProcedures,
  unsubscribeRoute,
} from "./alerts/delivery/procedures.ts";
import { checkSubject, type Subjects } from "./alerts/delivery/silence-subjects.ts";
import { reachedRoute, senderProcedures } from "./alerts/senders/procedures.ts";
import type { Route } from "./api/server.ts";
import { router } from "./api/trpc.ts";
import { conflictProcedures } from "./application/conflicts/procedures.ts";
import { Exports } from "./application/data-export/exports.ts";
import { dataProcedures } from "./application/data-export/procedures.ts";
import { erasureProcedures } from "./application/erasure/procedures.ts";
import { ChangeFeed } from "./application/history/change-feed.ts";
import { historyProcedures } from "./application/history/procedures.ts";
import { HistorySearch } from "./application/history/search.ts";
import { loadProcedures } from "./application/load/procedures.ts";
import { repairProcedures } from "./application/repairs/procedures.ts";
import { requestProcedures } from "./application/requests/procedures.ts";
import { Requests } from "./application/requests/request-history.ts";
import { Corruption } from "./application/state-explorer/corruption.ts";
import { ObjectValues } from "./application/state-explorer/object-values.ts";
import { stateProcedures } from "./application/state-explorer/procedures.ts";
import { StateExplorer } from "./application/state-explorer/state-explorer.ts";
import { VersionSearch } from "./application/state-explorer/version-search.ts";
import { applicationProcedures } from "./application/versions/procedures.ts";
import { backupRoute } from "./cluster/backups/backup-relay.ts";
import { backupProcedures } from "./cluster/backups/procedures.ts";
import { jobProcedures } from "./cluster/jobs/procedures.ts";
import { nodeProcedures } from "./cluster/nodes/procedures.ts";
import { holdProcedures } from "./cluster/retention/holds/procedures.ts";
import { retentionProcedures } from "./cluster/retention/procedures.ts";
import { rotationProcedures } from "./cluster/rotation/procedures.ts";
import { serverProcedures } from "./cluster/servers/procedures.ts";
import { configProcedures } from "./cluster/settings/procedures.ts";
import { effectProcedures } from "./effects/procedures.ts";
import { convictionProcedures } from "./incidents/convictions/procedures.ts";
import { detectorProcedures } from "./incidents/detectors/procedures.ts";
import { drillProcedures } from "./incidents/drill-control/procedures.ts";
import { archiveRoute } from "./incidents/isolation/archive-download.ts";
import { isolationProcedures } from "./incidents/isolation/procedures.ts";
import { IncidentRecords } from "./incidents/records/incident-records.ts";
import { incidentProcedures } from "./incidents/records/procedures.ts";
import type { Manager } from "./manager.ts";
import { healthProcedures } from "./overview/health/procedures.ts";
import { monitoringProcedures } from "./overview/monitoring/procedures.ts";
import { Checklist } from "./overview/setup/checklist.ts";
import { setupProcedures } from "./overview/setup/procedures.ts";
import { clusterProcedures } from "./overview/summary/procedures.ts";
import { tourProcedures } from "./overview/tour/procedures.ts";
import { Tour } from "./overview/tour/tour.ts";
import type { Approvals } from "./quarantine/approvals/approvals.ts";
import type { ApprovalNotices } from "./quarantine/approvals/notices.ts";
import { approvalProcedures } from "./quarantine/approvals/procedures.ts";
import { backtestProcedures } from "./quarantine/backtest/procedures.ts";
import { blockProcedures } from "./quarantine/blocks/procedures.ts";
import { quarantineProcedures } from "./quarantine/review/procedures.ts";
import { Replays } from "./quarantine/review/replays.ts";
import { ruleProcedures } from "./quarantine/rules/procedures.ts";
import { signatureProcedures } from "./quarantine/signatures/procedures.ts";
import { degreeProcedures } from "./replication/degrees/procedures.ts";
import { Masters } from "./replication/masters/masters.ts";
import { masterProcedures } from "./replication/masters/procedures.ts";
import { moveProcedures } from "./replication/placement/procedures.ts";

/** What the API needs besides the manager's own objects. */
export interface ApiParts {
  readonly audit: AuditLog;
  readonly tokens: ApiTokens;
  readonly people: People;
  readonly grants: Grants;
  readonly approvals: Approvals;
  readonly notices: ApprovalNotices;
  readonly singleSignOn: SingleSignOnProvider;
}

const subjectsOf = ({
  base: { nodes, registry, database },
  security: { clients },
  application: { applications },
}: Manager): Subjects => ({
  names: async () => [
    ...nodes.all.map(({ name }) => name),
    ...registry.servers.map(({ server }) => server),
    ...(await clients.list()).map(({ client }) => client),
    ...applications.contracts.flatMap(({ operations, effects }) => Object.keys({ ...operations, ...effects })),
  ],
  hasIncident: async (subject) =>
    (await database.answering((store) => store.incidentGroups.list({ subject, limit: 1, openOnly: false }))).length > 0,
});

const endUsersOf = ({ base, application, security }: Manager, requests: Requests): EndUsers =>
  new EndUsers({
    requests,
    contract: () => application.applications.contractOf(application.applications.current),
    history: application.storedData.history,
    state: base.state,
    blocks: security.blocks,
    quarantined: async (principal, limit) => (await base.regulator.readLog("L1", limit, undefined, principal)).entries,
    request: application.effects.requests.request,
  });

export function administrationRouter(
  manager: Manager,
  { audit, tokens, people, grants, singleSignOn, approvals, notices }: ApiParts,
) {
  const { base, replication, alerts, application, security, overview } = manager;
  const { server, cluster, contract, database, nodes, agents, registry, membership, regulator, state, traffic } = base;
  const { degrees, servers } = replication;
  const { applications, effects } = application;
  const { backups, retention, history, timeline, checks, verifications } = application.storedData;
  const { clients, rules, signatures } = security;
  const { monitoring, marks } = overview;
  const values = new ObjectValues({ state, degrees, applications, retention });
  const search = new HistorySearch({ history, values, state, applications });
  const exports = new Exports({ history, timeline, applications, bundles: server.layout.applications });
  const requests = new Requests({ contract, database, regulator, state, traffic }, retention, search);
  const checklist = new Checklist({ cluster, database, alerts, monitoring, backups });
  const explorer = new StateExplorer({ contract, database, registry, state, marks }, retention);
  const corruption = new Corruption({ server, nodes, agents, membership, state });
  const tour = cluster.demo && new Tour({ server, cluster, database, registry, clients, rules }, servers);
  return router({
    applications: applicationProcedures(applications),
    approvals: approvalProcedures(approvals, notices),
    audit: auditProcedures(audit),
    backtests: backtestProcedures(rules.backtests),
    backups: backupProcedures(backups),
    blocks: blockProcedures(security.blocks, signatures),
    clients: clientProcedures(clients),
    cluster: clusterProcedures(overview.view, traffic, base.feed),
    config: configProcedures(replication.configuration.settings),
    conflicts: conflictProcedures(application.conflicts),
    convictions: convictionProcedures(security.convictions),
    data: dataProcedures(exports, verifications),
    degrees: degreeProcedures(replication.advice, degrees),
    detectors: detectorProcedures(security.detectors),
    drills: drillProcedures(overview.drills),
    effects: effectProcedures(effects),
    endUsers: endUserProcedures(endUsersOf(manager, requests)),
    erasures: erasureProcedures(manager.erasures),
    health: healthProcedures(overview.history),
    history: historyProcedures(search, checks, new ChangeFeed({ history, timeline, applications })),
    incidents: incidentProcedures(new IncidentRecords(database, (finding) => alerts.silences.until(finding))),
    isolation: isolationProcedures(security.isolation),
    jobs: jobProcedures(base.jobs),
    load: loadProcedures(security.load),
    maintenance: maintenanceProcedures(alerts),
    masters: masterProcedures(new Masters({ registry, membership, state })),
    monitoring: monitoringProcedures(monitoring),
    nodes: { ...nodeProcedures(replication.joining), ...moveProcedures(replication.moves) },
    people: peopleProcedures(singleSignOn, people, grants, alerts.owners),
    quarantine: quarantineProcedures(security.quarantine, new Replays({ database, regulator, applications })),
    repairs: repairProcedures(application.repairs),
    requests: requestProcedures(requests),
    holds: holdProcedures(application.storedData.holds),
    retention: retentionProcedures(retention, () => manager.erasures.schedule),
    rotation: rotationProcedures(security.rotation),
    rules: ruleProcedures(rules),
    senders: senderProcedures(base.consoleAddress, alerts.senders, (channel) => alerts.retryNow(channel)),
    servers: serverProcedures(servers, replication.rejuvenation),
    setup: setupProcedures(checklist, { cluster, database, effects }),
    signatures: signatureProcedures(signatures, rules.backtests),
    silences: silenceProcedures(alerts, (about) => checkSubject(about, subjectsOf(manager))),
    state: stateProcedures(values, explorer, new VersionSearch({ database, state }), corruption),
    subscriptions: subscriptionProcedures(alerts),
    tokens: tokenProcedures(tokens, grants),
    tour: tourProcedures(tour),
  });
}

export type AdministrationRouter = ReturnType<typeof administrationRouter>;

export const administrationRoutes = (
  { base, alerts, application, security }: Manager,
  { audit }: ApiParts,
): Route[] => [
  archiveRoute(security.isolation, audit),
  backupRoute(application.storedData.relay),
  reachedRoute(base.consoleAddress),
  unsubscribeRoute(alerts, audit),
];
