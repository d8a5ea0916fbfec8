/**
 * Joins a data folder to a cluster. The node key is on disk before the manager hears of it, and node.json is written
 * last, so a join that is interrupted at any point is completed by running it again.
 */
import { existsSync, mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { generateEvidenceKeyPair } from "../../adapters/certificates/index.ts";
import { keepHostFiles, writePrivate } from "../../node-agent/fetched-files.ts";
import { folderClaim } from "../../node-agent/folder-claim.ts";
import { RefusedError, UsageError } from "../../runtime/command-errors.ts";
import { type NodeFile, readNodeFile, writeNodeFile } from "../../runtime/configuration/node-file.ts";
import { dataLayout, TLS_FILES } from "../../runtime/data-layout.ts";
import { writeKeys } from "../../runtime/identity-files.ts";
import { parseEndpoint } from "../../runtime/joining/addresses.ts";
import { type CheckedIn, checkInAt } from "../../runtime/joining/client.ts";
import { JoinRefusal, type JoinRequest } from "../../runtime/joining/protocol.ts";
import { isSignedMembership, writeMembership } from "../../runtime/membership-file.ts";
import { DATA_FORMAT } from "@redoubt/shared";

const RETRY_MS = 500;
/** Longer than a failover of the manager. */
const TIMEOUT_MS = 15_000;

export interface JoinOptions {
  readonly data: string;
  /** HOST:PORT of the active manager's join port. */
  readonly manager: string;
  readonly pin: string;
  /** Not needed if the manager knows this folder's node key. */
  readonly credential?: JoinRequest["credential"];
  /** For credentials that do not fix the name themselves. */
  readonly name?: string | undefined;
  readonly address: string;
  readonly bind: string;
  /** How long to retry while no manager answers. */
  readonly timeoutMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** Retries while no manager can decide. Rejects with the last JoinRefusal. */
export async function retried<Result>(
  attempt: () => Promise<Result>,
  timeoutMs: number,
  signal?: AbortSignal,
): Promise<Result> {
  for (const endsAtMs = performance.now() + timeoutMs; ; await pause(RETRY_MS)) {
    signal?.throwIfAborted();
    try {
      return await attempt();
    } catch (error) {
      if (!(error instanceof JoinRefusal) || error.code !== "retry" || performance.now() > endsAtMs) throw error;
    }
  }
}

/** Call only while the folder's agent is not running. Rejects with a JoinRefusal if the manager refuses. */
export async function joinCluster(options: JoinOptions): Promise<NodeFile> {
  const { data, pin, credential, name, address, bind, timeoutMs = TIMEOUT_MS } = options;
  const layout = dataLayout(data);
  const manager = parseEndpoint(options.manager);
  if (!manager) throw new UsageError(`${options.manager}: expected HOST:PORT, as redoubt node invite prints it`);
  const before = readNodeFile(data);
  if (!before && existsSync(layout.clusterFile))
    throw new RefusedError(`${data} holds a cluster of its own; choose an empty folder with --data`);
  mkdirSync(data, { recursive: true });
  const makeKey = async (): Promise<void> =>
    writePrivate(layout.nodeKey, (await generateEvidenceKeyPair()).privateKeyPem);
  if (!existsSync(layout.nodeKey)) await makeKey();
  const member = before && { cluster: before.cluster, node: before.name, isJoined: true };
  const ask = (): Promise<CheckedIn> => {
    const nodeKeyPem = readFileSync(layout.nodeKey, "utf8");
    const checkIn = { pin, member, nodeKeyPem, serial: null, credential, name, address };
    return retried(
      () => checkInAt([manager], { ...checkIn, folder: folderClaim(data, true) }),
      timeoutMs,
      options.signal,
    );
  };
  const welcome = await ask().catch(async (error: unknown) => {
    // The pinned manager has locked out this node key. The old secrets go with it, or a manager would start with them.
    if (!(error instanceof JoinRefusal && error.code === "locked-out" && credential)) throw error;
    keepHostFiles(data, {});
    await makeKey();
    return ask();
  });
  if (before && before.name !== welcome.node.name)
    throw new RefusedError(`${data} holds the data of ${before.name}, but has joined as ${welcome.node.name}`);
  writeIdentity(data, welcome);
  const node: NodeFile = {
    format: 1,
    dataFormat: DATA_FORMAT,
    cluster: welcome.cluster,
    name: welcome.node.name,
    address: welcome.node.address,
    bind,
    portBase: welcome.portBase,
    roles: welcome.node.roles,
    managers: [options.manager],
    pin,
  };
  writeNodeFile(data, node);
  return node;
}

function writeIdentity(data: string, welcome: CheckedIn): void {
  const { node, authorityPem, membershipKey, privateKeyPem, certificatePem, membership } = welcome;
  if (certificatePem === null || (membership && !isSignedMembership(membership, membershipKey)))
    throw new RefusedError("the manager's answer lacks a certificate or a signed membership");
  const layout = dataLayout(data);
  const folder = layout.tls(node.name, node.name);
  for (const open of [layout.run, layout.logs, layout.applications]) mkdirSync(open, { recursive: true });
  for (const closed of [layout.secrets, folder]) mkdirSync(closed, { recursive: true, mode: 0o700 });
  writePrivate(join(folder, TLS_FILES.authority), authorityPem);
  writePrivate(join(folder, "membership-key.pem"), membershipKey);
  writeKeys(folder, privateKeyPem, certificatePem);
  if (membership) writeMembership(layout.membership(node.name), membership);
}
