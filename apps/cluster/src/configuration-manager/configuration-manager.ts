/**
 * The configuration manager's process: its identity, links, database and administration API. If there are several
 * managers, one is the primary and the others wait until its process exits (ADR 0027) or, across hosts, until its
 * lease is over (ADR 0040).
 */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import type { CertificateAuthority } from "../adapters/certificates/index.ts";
import { openKubernetesApi } from "../adapters/kubernetes/index.ts";
import { isAlive, kill, readProcessRecord } from "../adapters/supervisor/index.ts";
import { loadApplication } from "../applications/load-application.ts";
import "../applications/native-sha256.ts";
import type { ServerEnvironment } from "../env.ts";
import { type ClusterFile, readClusterFile } from "../runtime/configuration/cluster-file.ts";
import { dataLayout } from "../runtime/data-layout.ts";
import { databasesOf, databaseUrl, externalDatabases } from "../runtime/databases.ts";
import { portsOf } from "../runtime/ports.ts";
import { handleSignals } from "../runtime/async/signals.ts";
import { ServerProcess } from "../runtime/server-process.ts";
import { AuditLog } from "./access/audit/audit.ts";
import { AuditHead } from "./access/audit/audit-head.ts";
import { readRetiredKeys } from "./access/audit/retired-keys.ts";
import { IdempotencyKeys } from "./access/idempotency/idempotency-keys.ts";
import { LogInAudit } from "./access/people/log-in-audit.ts";
import { People } from "./access/people/people.ts";
import { ConsoleSessions } from "./access/people/sessions.ts";
import { SingleSignOnProvider } from "./access/people/single-sign-on.ts";
import { Grants } from "./access/staff/grants.ts";
import { ApiTokens } from "./access/tokens/api-tokens.ts";
import { subjectNames } from "./audit-names-wiring.ts";
import { candidateAlerts, subscriberAccounts } from "./alerts-wiring.ts";
import { startAdministrationServer } from "./api/server.ts";
import { bundleUpload } from "./application/versions/procedures.ts";
import { addBackupMetrics } from "./cluster/backups/backup-metrics.ts";
import { addRetentionMetrics } from "./cluster/retention/retention-metrics.ts";
import { guardsOf, loginDatabaseOf, watchDatabases } from "./database-watch.ts";
import { grantsOf } from "./grants-wiring.ts";
import type { BaseParts } from "./links/base-parts.ts";
import { Manager } from "./manager.ts";
import { readMembershipKey } from "./membership/certificates.ts";
import { keepIdentity } from "./membership/own-identity.ts";
import { clusterMetrics } from "./overview/monitoring/metrics.ts";
import { serveMetrics } from "./overview/monitoring/metrics-server.ts";
import { Approvals } from "./quarantine/approvals/approvals.ts";
import { ApprovalNotices } from "./quarantine/approvals/notices.ts";
import { HoldReminders } from "./quarantine/holds/reminders.ts";
import { HostReach } from "./replication/failover/host-reach.ts";
import { Candidate, type TermParts } from "./replication/failover/term.ts";
import { type ApiParts, administrationRouter, administrationRoutes } from "./router.ts";
import { ManagerDatabase, type ManagerStorage } from "./storage/database.ts";
import { primaryManager, writeEndpoints } from "./storage/endpoints-file.ts";
import { LeaderLock } from "./storage/leader-lock.ts";
import { secretOf } from "./storage/secret-settings.ts";

const HOST = "127.0.0.1";
/** A primary that is unresponsive for this long is replaced. Longer than the pause during a backup. */
const SILENT_MS = 6_000;
const NOTICES_MS = 1_000;
const WARM_UP_RETRY_MS = 3_000;

export async function runConfigurationManager(environment: ServerEnvironment): Promise<void> {
  const server = new ServerProcess(environment);
  handleSignals(server);
  const cluster = readClusterFile(environment.data);
  if (!cluster) throw new Error(`${server.layout.clusterFile} is missing: there is no cluster to manage`);
  // Loading the client library would delay a takeover.
  if (cluster.kubernetes) openKubernetesApi(cluster.kubernetes.namespace);
  let manager: Manager | undefined;
  const reach = new HostReach();
  const openLinks = (): Promise<void> =>
    server.open({
      onMessage: (from, message) => manager?.links.onMessage(from, message),
      onControl: (from, message) => {
        if (message.kind === "healthReport") reach.heard(from.server, performance.now());
        manager?.links.onControl?.(from, message);
      },
      onPeerConnected: (name, component) => manager?.links.onPeerConnected?.(name, component),
      onOtherRevision: (name) => manager?.base.registry.noteOtherRevision(name),
    });
  const lock = openLeaderLock(server, cluster);
  const hasLock = await lock.tryTake();
  const { manager: externalUrl } = externalDatabases(environment.data);
  const guards = guardsOf(server, cluster);
  const port = portsOf(cluster.portBase).managerPostgres(1);
  const database = new ManagerDatabase(server, port, externalUrl, guards.manager);
  if (cluster.host && externalUrl !== undefined) {
    const currentAuthority = await keepIdentity(server);
    await openLinks();
    const storage = await awaitLease({ server, cluster, lock, database }, { hasLock, url: externalUrl, reach, guards });
    const authority = await currentAuthority();
    manager = new Manager(server, readClusterFile(environment.data) ?? cluster, authority, storage);
    const { nodes } = manager.base;
    const isRemoved = !nodes.get(environment.node) && nodes.removed.some(({ name }) => name === environment.node);
    if (isRemoved || nodes.isLockedOut(environment.node)) {
      // A host that was replaced can come back and win the lease before its agent learns of the removal.
      server.log.error("this node was removed from the cluster or locked out; giving up the manager's lease");
      await server.stop();
      process.exit(1);
    }
    await manager.open(true, async () => undefined);
    watchDatabases(manager.base, true);
    return serveAdministration(manager, authority);
  }
  const startDatabase = (): boolean => {
    const isFirst = !existsSync(server.layout.postgres("manager"));
    database.start();
    return isFirst;
  };
  // Start the database first: it takes longest, and mostly runs in another process.
  let isFirst = hasLock && startDatabase();
  const currentAuthority = await keepIdentity(server);
  if (!hasLock) {
    await openLinks();
    await standBy({ server, cluster, lock, database }, () => lock.take());
    isFirst = startDatabase();
  }
  const authority = await currentAuthority();
  publishEndpoint(server, cluster);
  manager = new Manager(server, cluster, authority, { database, guards });
  await manager.open(isFirst, hasLock ? openLinks : async () => undefined);
  watchDatabases(manager.base, false);
  server.log.info("accepting links from servers");
  await serveAdministration(manager, authority);
}

function publishEndpoint({ layout, environment }: ServerProcess, cluster: ClusterFile): void {
  const url = `http://${HOST}:${portsOf(cluster.portBase).administration}`;
  writeEndpoints(layout.endpoints, [{ server: environment.server, url, primary: true }]);
}

/** Across hosts the leader lock only picks this host's candidate, which also serves its administration port. */
async function awaitLease(
  standby: Standby,
  { hasLock, url, reach, guards }: { readonly hasLock: boolean } & Pick<TermParts, "url" | "reach" | "guards">,
): Promise<ManagerStorage> {
  const { server, cluster, lock } = standby;
  let candidate: Candidate | undefined;
  const counters = (): Record<string, number> => (candidate ? { canClaimLease: Number(candidate.canClaimLease) } : {});
  const term = await standBy({ ...standby, counters }, async () => {
    if (!hasLock) await lock.take();
    publishEndpoint(server, cluster);
    candidate = new Candidate({ server, cluster, url, reach, guards });
    return candidate.awaitTerm().finally(candidateAlerts(standby, guards.manager, candidate));
  });
  // The connections that were used for the warm-up do not carry the epoch.
  standby.database.stop().catch(() => undefined);
  const database = new ManagerDatabase(server, portsOf(cluster.portBase).managerPostgres(1), term.url, guards.manager);
  database.start();
  return { database, guards, shared: term.memory };
}

function openLeaderLock(server: ServerProcess, cluster: ClusterFile): LeaderLock {
  const { layout, log, environment } = server;
  const port = portsOf(cluster.portBase).managerLock;
  return new LeaderLock({
    port,
    mayTake: () => !existsSync(layout.ending),
    silentMs: SILENT_MS,
    onSilent: () => {
      const name = primaryManager(layout.endpoints);
      const record = name === undefined ? undefined : readProcessRecord(layout.run, name);
      if (name === environment.server || !record || !isAlive(record)) {
        log.error({ port }, "the manager's port is held by a process that is not a manager of this cluster");
        return;
      }
      log.error({ server: name, serverPid: record.pid }, "the primary manager is unresponsive; killing it");
      kill(record);
    },
  });
}

interface Standby extends BaseParts<"server" | "cluster" | "database"> {
  readonly lock: LeaderLock;
  readonly counters?: () => Record<string, number>;
}

/** Resolves when this manager becomes the primary. */
async function standBy<Result>(standby: Standby, wait: () => Promise<Result>): Promise<Result> {
  const { server, cluster, database, counters = () => ({}) } = standby;
  const endReports = server.reportHealth(() => ({ ready: true, role: "backup", counters: counters(), processes: [] }));
  server.log.info("waiting as a standby");
  const takeover = new AbortController();
  void warmUp(database, server.environment.data, cluster, takeover.signal);
  const result = await wait();
  takeover.abort();
  endReports();
  server.log.info("taking over as primary manager");
  return result;
}

/**
 * Warms up a takeover by running its first steps, so that their code is loaded and compiled. Retries until it succeeds,
 * because the database may be starting or have another version.
 */
async function warmUp(
  database: ManagerDatabase,
  data: string,
  cluster: ClusterFile,
  signal: AbortSignal,
): Promise<void> {
  loadApplication(join(dataLayout(data).applications, cluster.application));
  const records = databasesOf(cluster).find(({ name }) => name === "manager");
  while (!signal.aborted) {
    const url = records && databaseUrl(data, records);
    try {
      if (url !== undefined) return await database.warmUp(url);
    } catch {
      // The primary reports database problems.
    }
    await pause(WARM_UP_RETRY_MS, undefined, { signal }).catch(() => undefined);
  }
}

/** Serves the administration API at the same address as the previous manager. */
async function serveAdministration(manager: Manager, authority: CertificateAuthority): Promise<void> {
  const { base, replication, application, security } = manager;
  const { server, cluster, database, feed, consoleAddress, pseudonyms } = base;
  const { layout, log } = server;
  const ports = portsOf(cluster.portBase);
  // Nobody who is known only to a refused login database gets in.
  const logins = loginDatabaseOf(base);
  const sessions = new ConsoleSessions(logins);
  const origins = ["127.0.0.1", "localhost"].map((host) => `http://${host}:${ports.console}`);
  // The API starts before the records are loaded, because server status does not need them.
  const opened = manager.openRecords();
  const people = new People({ client: () => sessions.client, consoleUrl: () => consoleAddress.url, database: logins });
  const privateKey = readMembershipKey(layout.authority);
  const retiredKeys = () => readRetiredKeys(layout.authority);
  const head = new AuditHead({ file: layout.auditHead, cluster: cluster.name, privateKey, retiredKeys });
  const audit = new AuditLog({ database, feed }, head, () => database.recorded());
  const tokens = new ApiTokens(database);
  const singleSignOn = new SingleSignOnProvider({ secretsFolder: layout.secrets, console: consoleAddress });
  const parts = { audit, tokens, people, singleSignOn, ...reviewersOf(manager, { audit, tokens, people }) };
  const router = administrationRouter(manager, parts);
  audit.nameSubjects(subjectNames(router, { audit, pseudonyms }));
  const logInAudit = new LogInAudit({
    events: () => sessions.events,
    listen: (listener) => sessions.listen(listener),
    recorded: logins.recorded,
    audit,
  });
  replication.advice.start(audit);
  // A reply to an alert has the user's console permissions, and is audited like a console action.
  manager.alerts.answers.use({
    actorOf: (owner) => sessions.actorOf(owner),
    async takeOn(incidentId, actor) {
      const { incidents } = router.createCaller({ actor, audit });
      return (await incidents.acknowledge({ incidentId })).title;
    },
  });
  const administration = await startAdministrationServer({
    listen: { host: HOST, port: ports.administration },
    router,
    routes: administrationRoutes(manager, parts),
    upload: bundleUpload,
    audit,
    idempotencyKeys: new IdempotencyKeys(database, secretOf(join(layout.secrets, "webhook-key"))),
    apiTokens: tokens,
    feed,
    pseudonyms,
    adminToken: readFileSync(layout.adminToken, "utf8").trim(),
    otherAdminTokens: () => security.rotation.otherAdminTokens,
    jwks: sessions,
    sessions,
    allowedOrigins: () => [...origins, ...consoleAddress.origins],
    opened,
    whyNotOpened: () => database.refusal,
    onFault: (error) => log.error({ error: error instanceof Error ? error.stack : error }, "administration"),
  });
  server.onStop(async () => {
    logInAudit.close();
    await administration.close();
    await sessions.close();
  });
  server.onStop(() => base.traffic.history.save(Date.now()));
  await serveClusterMetrics(manager);
  const { remotePort } = replication.configuration;
  server.onStop(() => remotePort.close());
  await remotePort.open({
    server,
    portBase: cluster.portBase,
    authority,
    tokens,
    consoleOrigin: () => consoleAddress.url,
  });
  await opened;
  audit.redact().catch((error: unknown) => log.error({ error: String(error) }, "the audit log could not be redacted"));
  logInAudit.start();
  server.regularly(parts.poll, NOTICES_MS);
  replication.joining.start(audit);
  replication.configuration.start(audit);
  replication.moves.open(audit);
  security.rotation.open(parts);
  application.storedData.backups.start(audit);
  manager.erasures.start(audit);
  log.info({ url: administration.url }, "the administration API is ready");
}

/** Approvals, reminders, and what ends with a user's access. */
function reviewersOf(manager: Manager, { audit, tokens, people }: Pick<ApiParts, "audit" | "tokens" | "people">) {
  const { base, replication, alerts, application, security } = manager;
  const { database, feed, incidents, consoleAddress, staff } = base;
  const [{ log }, { joining }, { quarantine }] = [base.server, replication, security];
  staff.use(people, tokens);
  alerts.owners.use(() => subscriberAccounts(people, tokens));
  const approvals = new Approvals({ quarantine, repairs: application.repairs, erasures: manager.erasures });
  const { mail } = alerts.senders;
  const notices = new ApprovalNotices({
    database,
    feed,
    incidents,
    log,
    approvals,
    people,
    mail,
    console: consoleAddress,
  });
  const reminders = new HoldReminders({ database, feed, incidents, log });
  const grants = new Grants({
    feed,
    log,
    staff,
    audit,
    list: (owners) => grantsOf({ database, joining, quarantine }, { tokens, people, approvals }, owners),
  });
  const poll = (): void => {
    void notices.poll(performance.now());
    void grants.poll(performance.now());
    void reminders.poll(Date.now());
  };
  return { approvals, notices, grants, poll };
}

async function serveClusterMetrics({ base, replication, application, security, overview }: Manager): Promise<void> {
  const { server, cluster, database, registry, regulator, traffic } = base;
  const [{ degrees, rejuvenation }, { conflicts, storedData }] = [replication, application];
  const [{ detectors }, { monitoring }] = [security, overview];
  const series = clusterMetrics({
    database,
    registry,
    regulator,
    traffic,
    degrees,
    rejuvenation,
    conflicts,
    detectors,
    monitoring,
  });
  addBackupMetrics(series, storedData.backups);
  addRetentionMetrics(series, storedData.retention);
  const metrics = await serveMetrics(series, portsOf(cluster.portBase).metrics);
  server.onStop(() => metrics.close());
}
