/** A real S3 server on a loopback address: SeaweedFS, from conda-forge, with its telemetry off. */
import { randomBytes } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll } from "vitest";
import { s3Client } from "../../../apps/cluster/src/adapters/testing/s3-client.ts";
import { type Running, startCommand } from "../../harness/command.ts";
import type { LocalCluster } from "../../harness/local-cluster.ts";
import { scratch } from "../../harness/suite.ts";
import { until } from "../../harness/wait.ts";
import { installFromCondaForge } from "../../support/conda-forge.ts";

/** Kept between runs. */
const WORK_FOLDER = process.env.E2E_S3_FOLDER || "/var/tmp/redoubt-s3";
const START_MS = 180_000;
/** No cluster uses this address, so the server can take ports from the test's block. */
export const ADDRESS = "127.0.9.1";
export const BUCKET = "backups";

const identity = (name: string, actions: string[]) => ({
  name,
  actions,
  credentials: [{ accessKey: `${name}-key`, secretKey: randomBytes(20).toString("hex") }] as const,
});
const IDENTITIES = {
  writer: identity("writer", ["Admin", "Read", "List", "Write"]),
  reader: identity("reader", ["Read", "List"]),
  /** It may do only what a bucket's policy allows. */
  limited: identity("limited", []),
};

export type Variables = Record<string, string>;

export interface S3Server {
  port(): number;
  /** What an operator exports. */
  variables(user?: keyof typeof IDENTITIES): Variables;
  client(user?: keyof typeof IDENTITIES): ReturnType<typeof s3Client>;
  keys(prefix: string): Promise<string[]>;
  unfinishedUploads(): Promise<string[]>;
}

async function startSeaweed(folder: string, portBase: number): Promise<Running> {
  const weed = join(await installFromCondaForge(WORK_FOLDER, "seaweedfs=4.18"), "bin", "weed");
  writeFileSync(join(folder, "s3.json"), JSON.stringify({ identities: Object.values(IDENTITIES) }));
  const flags = [`-dir=${folder}`, `-ip=${ADDRESS}`, `-ip.bind=${ADDRESS}`, "-master.telemetry=false"];
  flags.push("-master.volumeSizeLimitMB=256", "-volume.max=64", "-volume.minFreeSpace=100MiB");
  flags.push("-s3", `-s3.config=${join(folder, "s3.json")}`, "-s3.port.iceberg=0");
  for (const part of ["filer", "s3"]) flags.push(`-${part}.localSocket=${join(folder, `${part}.sock`)}`);
  for (const [index, part] of ["s3", "master", "volume", "filer"].entries())
    flags.push(`-${part}.port=${portBase + 2 * index}`, `-${part}.port.grpc=${portBase + 2 * index + 1}`);
  return startCommand([weed, "server", ...flags], { environment: { HOME: folder }, limitMs: 0 });
}

/** Runs the server, with an empty bucket, during the tests of the enclosing file. */
export function useS3Server(): S3Server {
  const folder = mkdtempSync(join(tmpdir(), "redoubt-s3-"));
  let running: Running | undefined;
  const port = (): number => scratch.portBase + 20;
  const variables: S3Server["variables"] = (user = "writer") => {
    const [{ accessKey, secretKey }] = IDENTITIES[user].credentials;
    const endpoint = `http://${ADDRESS}:${port()}`;
    return { AWS_ACCESS_KEY_ID: accessKey, AWS_SECRET_ACCESS_KEY: secretKey, AWS_ENDPOINT_URL: endpoint };
  };
  const client: S3Server["client"] = (user = "writer") => {
    const [{ accessKey: key, secretKey: secret }] = IDENTITIES[user].credentials;
    return s3Client(`http://${ADDRESS}:${port()}`, key, secret);
  };
  beforeAll(async () => {
    running = await startSeaweed(folder, port());
    await until("the S3 server stores an object", START_MS, async () => {
      await client()
        .createBucket({ Bucket: BUCKET })
        .catch(() => undefined);
      return client().putObject({ Bucket: BUCKET, Key: "ready", Body: randomBytes(4_096) });
    }).catch((cause: unknown) => {
      throw new Error(running?.output.stderr.slice(-2_000), { cause });
    });
  });
  afterAll(async () => {
    running?.signal("SIGKILL");
    await running?.ended;
    rmSync(folder, { recursive: true });
  });
  return {
    port,
    variables,
    client,
    keys: async (Prefix) =>
      ((await client().listObjectsV2({ Bucket: BUCKET, Prefix })).Contents ?? []).map(({ Key = "" }) => Key),
    unfinishedUploads: async () =>
      ((await client().listMultipartUploads({ Bucket: BUCKET })).Uploads ?? []).map(({ Key = "" }) => Key),
  };
}

/** Starts `redoubt` with these variables, in a process group of its own. */
export const startRedoubt = (cluster: LocalCluster, environment: Variables, args: readonly string[]): Running =>
  cluster.spawn([...args, "--json"], { environment, detached: true });
