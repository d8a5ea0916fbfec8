/** Checks disks, certificates and databases. The results are kept in memory, so they can be shown while any of these is broken. */
import { serverNumber } from "@redoubt/protocol";
import { messageOf } from "../../../archive/file-errors.ts";
import { JOURNAL_REFUSAL } from "../../../node-agent/journal-stamps.ts";
import { databasesOf, databaseUrl, externalDatabases } from "../../../runtime/databases.ts";
import { portsOf } from "../../../runtime/ports.ts";
import type { ConsoleAddress } from "../../alerts/senders/console-address.ts";
import { clientCertificateFiles } from "../../cluster/nodes/host-files.ts";
import type { NodeRecords } from "../../cluster/nodes/node-records.ts";
import type { Rejuvenation } from "../../cluster/rejuvenation/rejuvenation.ts";
import type { Retention } from "../../cluster/retention/retention.ts";
import type { Detectors } from "../../incidents/detectors/detectors.ts";
import type { BaseParts } from "../../links/base-parts.ts";
import type { ServerView } from "../../membership/views.ts";
import type { Degrees } from "../../replication/degrees/degrees.ts";
import type { DatabaseGuard } from "../../storage/database-guard.ts";
import type { Finding, ResourceCheck } from "../health/finding.ts";
import { Certificates } from "./certificates.ts";
import { Databases, type WatchedDatabase } from "./databases.ts";
import { detectorFindings } from "./detector-findings.ts";
import { Disks } from "./disks.ts";
import { Keys } from "./keys.ts";
import { reportedProblem } from "./reported-database.ts";
import { ReportedDisks } from "./reported-disks.ts";

/** As long as `redoubt up` waits for a cluster. */
const CLUSTER_START_MS = 240_000;
const MASTER_START_MS = 20_000;

export interface ResourceParts extends BaseParts<"server" | "cluster" | "database" | "registry"> {
  readonly guards: Readonly<Record<"manager" | "auth", Pick<DatabaseGuard, "refusal" | "hasFailedOver">>>;
  readonly nodes: NodeRecords;
  readonly degrees: Degrees;
  readonly consoleAddress: Pick<ConsoleAddress, "url">;
  readonly rejuvenation: Pick<Rejuvenation, "blocked">;
  readonly detectors: Pick<Detectors, "reported">;
  readonly retention: Pick<Retention, "findings">;
}

export class Resources {
  readonly disks: Disks;
  readonly reportedDisks: ReportedDisks;
  readonly certificates: Certificates;
  readonly databases: Databases;
  readonly #keys: Keys;
  /** Names of the databases that this cluster does not start. */
  readonly #external: readonly string[];
  readonly #parts: ResourceParts;
  readonly #running = new Set<ResourceCheck>();
  /** Of the masters, at the previous check. */
  readonly #counters = new WeakMap<ServerView, Readonly<Record<string, number>>>();

  constructor(parts: ResourceParts) {
    const { server, cluster, registry, consoleAddress } = parts;
    this.#parts = parts;
    const here = {
      get servers() {
        return registry.servers.filter(({ node }) => parts.nodes.isHere(node));
      },
    };
    this.disks = new Disks({ data: server.environment.data, registry: here });
    this.reportedDisks = new ReportedDisks(() => registry.nodes.filter(({ name }) => !parts.nodes.isHere(name)));
    this.certificates = new Certificates({
      get files() {
        const { data, node } = server.environment;
        return clientCertificateFiles({ data, cluster, isJoined: !parts.nodes.isLocal(node) && !cluster.kubernetes });
      },
      clientPort: portsOf(cluster.portBase).clientApi,
      get publicUrl() {
        return cluster.door?.publicUrl;
      },
      consoleUrl: () => consoleAddress.url,
    });
    this.#external = Object.keys(externalDatabases(server.environment.data));
    this.#keys = new Keys(server.environment.data, cluster);
    this.databases = new Databases(() => this.#watchedDatabases());
  }

  get findings(): Finding[] {
    return [
      ...this.disks.findings,
      ...this.reportedDisks.findings,
      ...this.certificates.findings,
      ...this.databases.findings,
      ...this.#keys.findings,
      ...this.#parts.registry.servers.flatMap(journalFinding),
      ...this.#parts.retention.findings,
      ...this.#parts.rejuvenation.blocked.map(restartFinding),
      ...detectorFindings(this.#parts.detectors.reported),
    ];
  }

  /** To be called once a second. */
  poll(nowMs: number): void {
    for (const check of [this.disks, this.reportedDisks, this.certificates, this.databases, this.#keys]) {
      if (this.#running.has(check)) continue;
      this.#running.add(check);
      void check
        .poll(nowMs)
        .catch((error: unknown) => this.#parts.server.log.warn({ error: messageOf(error) }, "a health check failed"))
        .finally(() => this.#running.delete(check));
    }
  }

  /** The database of a master that is down is left out: a master stops its bundled database when it exits. */
  #watchedDatabases(): WatchedDatabase[] {
    const { server, cluster, registry, degrees, database, nodes, guards } = this.#parts;
    const { data } = server.environment;
    const masters = registry.of("state-master");
    const numbers = masters.map((view) => serverNumber(view.server));
    const now = Date.now();
    const isStarting = now - cluster.startedAt < CLUSTER_START_MS;
    const all = databasesOf(cluster, numbers);
    return all.flatMap((each): WatchedDatabase[] => {
      const { name } = each;
      const url = (): string | undefined => databaseUrl(data, each);
      if (each.schema !== "master") {
        const writeProblem = name === "manager" ? database.persistentFailure : undefined;
        const mayBeStarting = isStarting && !this.#external.includes(name);
        return [{ name, url, isStamped: true, mayBeStarting, writeProblem, refusal: guards[each.schema].refusal }];
      }
      const master = registry.server(`state-${name}`);
      if (master?.state !== "up" && master?.state !== "suspect") return [];
      const mayBeStarting = isStarting || degrees.isChanging || now - master.since < MASTER_START_MS;
      const reported = (): string | null => this.#reportedProblem(master);
      return [{ name, mayBeStarting, reported, ...(nodes.isHere(master.node) && { url }) }];
    });
  }

  #reportedProblem(master: ServerView): string | null {
    const { counters = {} } = master.health ?? {};
    const before = this.#counters.get(master);
    this.#counters.set(master, counters);
    // A hung database on this host fails the probe, which cannot mistake a master that waits for its peers' rows for one.
    return reportedProblem(this.#parts.nodes.isHere(master.node) ? undefined : before, counters);
  }
}

function journalFinding({ server, node, report }: ServerView): Finding[] {
  const detail = report?.pid === null ? report.lastExit?.cause : undefined;
  if (!detail?.startsWith(JOURNAL_REFUSAL)) return [];
  const title = `The journal of ${server} is refused`;
  return [{ kind: "journal-refused", subject: server, node, level: "degraded", severity: "critical", title, detail }];
}

const restartFinding = ({ name, problem }: { name: string; problem: string }): Finding => ({
  kind: "restart-unsafe",
  subject: name,
  level: "warning",
  severity: "warning",
  title: `${name} is not rejuvenated, because a new process might not start`,
  detail: problem,
});
