/** Finds keys that this host has lost. Running servers have them in memory, so nothing else shows it before the next start. */
import { createHash, X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { z } from "zod";
import { parseClusterName } from "../../adapters/certificates/names.ts";
import { tryWrite } from "../../adapters/disk/file-systems.ts";
import { replaceFile } from "../../adapters/disk/replace-file.ts";
import { tryOr } from "../../adapters/try-or.ts";
import { type ClusterFile, readClusterFile } from "../../runtime/configuration/cluster-file.ts";
import { dataLayout } from "../../runtime/data-layout.ts";
import { type LostKey, lostKeys } from "../../runtime/identity/keys.ts";
import { readUserKeys } from "../../traffic-regulator/end-users/user-keys.ts";
import type { Finding, ResourceCheck } from "../health/finding.ts";

const CHECK_MS = 4_000;
const AUTHORITY = "ca/certificate.pem";
const USER_KEY = dataLayout("").userKey;

const recordSchema = z.object({ fingerprint: z.string(), generation: z.number() });
type UserKeyRecord = z.infer<typeof recordSchema>;

const recordedUserKey = (data: string): UserKeyRecord | undefined =>
  tryOr(() => recordSchema.parse(JSON.parse(readFileSync(dataLayout(data).userKeyRecord, "utf8"))), undefined);

/** The fingerprint is of a part that no rotation changes. Undefined if the file is damaged. */
function presentUserKey(data: string): UserKeyRecord | undefined {
  const keys = tryOr(() => readUserKeys(dataLayout(data).userKey), undefined);
  return keys && { fingerprint: createHash("sha256").update(keys.digests).digest("hex"), generation: keys.generation };
}

function userKeyProblem(data: string): string | undefined {
  const known = recordedUserKey(data);
  if (known === undefined) return undefined;
  const present = presentUserKey(data);
  if (present === undefined) return "is damaged";
  if (present.fingerprint !== known.fingerprint) return "is not this cluster's";
  return present.generation < known.generation ? "is a copy from before a rotation" : undefined;
}

export function keyProblems(data: string, dataFormat: number): LostKey[] {
  const lost = lostKeys(data, dataFormat);
  const problem = lost.some(({ path }) => path === USER_KEY) ? undefined : userKeyProblem(data);
  return problem === undefined ? lost : [...lost, { path: USER_KEY, problem }];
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
    const present = problems.length === 0 ? presentUserKey(data) : undefined;
    if (present && present.generation !== recordedUserKey(data)?.generation)
      tryWrite(() => replaceFile(dataLayout(data).userKeyRecord, JSON.stringify(present), { mode: 0o600 }));
  }
}
