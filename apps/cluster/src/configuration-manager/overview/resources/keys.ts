/** Finds keys that this host has lost. Running servers have them in memory, so nothing else shows it before the next start. */
import { X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parseClusterName } from "../../../adapters/certificates/names.ts";
import { tryOr } from "../../../adapters/try-or.ts";
import { type ClusterFile, readClusterFile } from "../../../runtime/configuration/cluster-file.ts";
import { type LostKey, lostKeys } from "../../../runtime/identity/keys.ts";
import type { Finding, ResourceCheck } from "../health/finding.ts";
import { recordKeys, replacedKeys } from "./key-records.ts";

const CHECK_MS = 4_000;
const AUTHORITY = "ca/certificate.pem";

export function keyProblems(data: string, dataFormat: number): LostKey[] {
  const lost = lostKeys(data, dataFormat);
  return [
    ...lost,
    ...replacedKeys(
      data,
      lost.map(({ path }) => path),
    ),
  ];
}

/** `redoubt up` refuses these by itself. */
function foreignFiles(data: string, { name }: ClusterFile): LostKey[] {
  const certificate = tryOr(() => new X509Certificate(readFileSync(join(data, AUTHORITY))), undefined);
  const owners = {
    "cluster.json": tryOr(() => readClusterFile(data)?.name, undefined),
    [AUTHORITY]: certificate && parseClusterName(certificate),
  };
  return Object.entries(owners).flatMap(([path, owner]) =>
    owner === name ? [] : { path, problem: owner ? `belongs to the cluster ${owner}` : "is missing or damaged" },
  );
}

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
    const data = this.#data;
    const found = [...foreignFiles(data, this.#cluster), ...keyProblems(data, this.#cluster.dataFormat)];
    const problems = [...new Map(found.map((each) => [each.path, each])).values()];
    this.findings = problems.map(({ path, problem }) => ({
      kind: "file-lost",
      subject: path,
      level: "degraded",
      severity: "critical",
      title: `${path} ${problem}`,
      detail: `the cluster cannot start again from ${data}; put the file back (see docs/operate/lost-data.md#keys)`,
    }));
    if (problems.length === 0) recordKeys(data);
  }
}
