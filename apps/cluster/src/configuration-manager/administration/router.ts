/** The administration router: one subject per file, every procedure behind a permission. */
import { maintenanceProcedures, silenceProcedures, subscriptionProcedures } from "./procedures/alerts.ts";
import { applicationProcedures } from "./procedures/applications.ts";
import { auditProcedures } from "./procedures/audit.ts";
import { backupProcedures } from "./procedures/backups.ts";
import { clientProcedures } from "./procedures/clients.ts";
import { clusterProcedures } from "./procedures/cluster.ts";
import { convictionProcedures } from "./procedures/convictions.ts";
import { hostProcedures, incidentProcedures } from "./procedures/defence.ts";
import { degreeProcedures } from "./procedures/degrees.ts";
import { detectorProcedures } from "./procedures/detectors.ts";
import { drillProcedures } from "./procedures/drills.ts";
import { effectProcedures } from "./procedures/effects.ts";
import { healthProcedures } from "./procedures/health.ts";
import { isolationProcedures } from "./procedures/isolation.ts";
import { monitoringProcedures } from "./procedures/monitoring.ts";
import { nodeProcedures } from "./procedures/nodes.ts";
import { peopleProcedures } from "./procedures/people.ts";
import { quarantineProcedures } from "./procedures/quarantine.ts";
import { requestProcedures } from "./procedures/records.ts";
import { retentionProcedures } from "./procedures/retention.ts";
import { backtestProcedures, ruleProcedures } from "./procedures/rules.ts";
import { senderProcedures } from "./procedures/senders.ts";
import { serverProcedures } from "./procedures/servers.ts";
import { signatureProcedures } from "./procedures/signatures.ts";
import { masterProcedures, stateProcedures } from "./procedures/state.ts";
import { tokenProcedures } from "./procedures/tokens.ts";
import { router } from "./trpc.ts";

export const administrationRouter = router({
  cluster: clusterProcedures,
  nodes: nodeProcedures,
  servers: serverProcedures,
  health: healthProcedures,
  isolation: isolationProcedures,
  convictions: convictionProcedures,
  applications: applicationProcedures,
  effects: effectProcedures,
  degrees: degreeProcedures,
  quarantine: quarantineProcedures,
  hosts: hostProcedures,
  signatures: signatureProcedures,
  rules: ruleProcedures,
  backtests: backtestProcedures,
  incidents: incidentProcedures,
  state: stateProcedures,
  masters: masterProcedures,
  requests: requestProcedures,
  clients: clientProcedures,
  tokens: tokenProcedures,
  subscriptions: subscriptionProcedures,
  silences: silenceProcedures,
  maintenance: maintenanceProcedures,
  senders: senderProcedures,
  monitoring: monitoringProcedures,
  backups: backupProcedures,
  retention: retentionProcedures,
  detectors: detectorProcedures,
  people: peopleProcedures,
  audit: auditProcedures,
  drills: drillProcedures,
});

export type AdministrationRouter = typeof administrationRouter;
