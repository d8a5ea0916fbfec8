/** The administration router: one subject per file, every procedure behind a permission. */
import { maintenanceProcedures, silenceProcedures, subscriptionProcedures } from "./alerts/procedures.ts";
import { applicationProcedures } from "./applications/procedures.ts";
import { auditProcedures } from "./audit/procedures.ts";
import { backupProcedures } from "./backups/procedures.ts";
import { clientProcedures } from "./clients/procedures.ts";
import { clusterProcedures } from "./overview/procedures.ts";
import { convictionProcedures } from "./convictions/procedures.ts";
import { hostProcedures, incidentProcedures } from "./blocks/procedures.ts";
import { degreeProcedures } from "./degrees/procedures.ts";
import { detectorProcedures } from "./detectors/procedures.ts";
import { drillProcedures } from "./drill-control/procedures.ts";
import { effectProcedures } from "./effects/procedures.ts";
import { healthProcedures } from "./health/procedures.ts";
import { isolationProcedures } from "./isolation/procedures.ts";
import { monitoringProcedures } from "./monitoring/procedures.ts";
import { nodeProcedures } from "./nodes/procedures.ts";
import { peopleProcedures } from "./people/procedures.ts";
import { quarantineProcedures } from "./quarantine/procedures.ts";
import { requestProcedures } from "./requests/procedures.ts";
import { retentionProcedures } from "./retention/procedures.ts";
import { backtestProcedures, ruleProcedures } from "./rules/procedures.ts";
import { senderProcedures } from "./senders/procedures.ts";
import { serverProcedures } from "./servers/procedures.ts";
import { signatureProcedures } from "./signatures/procedures.ts";
import { masterProcedures, stateProcedures } from "./state-explorer/procedures.ts";
import { tokenProcedures } from "./tokens/procedures.ts";
import { router } from "./api/trpc.ts";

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
