/** Reports keys that this host has lost. Running servers have them in memory, so nothing else shows it before the next start. */
import type { ClusterFile } from "../../runtime/configuration/cluster-file.ts";
import { KEY_REMEDY, lostKeys } from "../../runtime/identity/keys.ts";
import type { Finding, ResourceCheck } from "../health/finding.ts";

const CHECK_MS = 2_000;

export class Keys implements ResourceCheck {
  findings: readonly Finding[] = [];
  readonly #data: string;
  readonly #cluster: ClusterFile;
  #nextAtMs = 0;

  constructor(data: string, cluster: ClusterFile) {
    this.#data = data;
    this.#cluster = cluster;
  }

  async poll(nowMs: number): Promise<void> {
    if (nowMs < this.#nextAtMs) return;
    this.#nextAtMs = nowMs + CHECK_MS;
    this.findings = lostKeys(this.#data, this.#cluster.dataFormat).map(({ path, problem }) => ({
      kind: "file-lost",
      subject: path,
      level: "degraded",
      severity: "critical",
      title: `${path} ${problem}`,
      detail: `the cluster cannot start again from ${this.#data}; ${KEY_REMEDY}`,
    }));
  }
}
