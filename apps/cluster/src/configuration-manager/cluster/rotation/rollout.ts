/** Brings every node to a phase of a rotation, and finds the process that has not reached it yet. */
import { openCertificateAuthority } from "../../../adapters/certificates/certificate-authority.ts";
import { openEvidenceVerifier } from "../../../adapters/certificates/index.ts";
import { publicMembershipKeys } from "../../../adapters/certificates/staged-secrets.ts";
import { bundleStamp } from "../../../adapters/certificates/trust.ts";
import { messageOf } from "../../../archive/file-errors.ts";
import type { Calls } from "../../../runtime/calls/calls.ts";
import { followRotation, type RotationState } from "../../../runtime/calls/rotation-operations.ts";
import { publicNodeKey } from "../../../runtime/joining/client.ts";
import type { ServerProcess } from "../../../runtime/server-process.ts";
import type { Registry } from "../../membership/registry.ts";
import type { ServerView } from "../../membership/views.ts";
import { type Wait, working } from "../../membership/waits.ts";
import type { StoredRotation } from "../../storage/stored-rotation.ts";
import type { NodeRecords } from "../nodes/node-records.ts";
import { rotatedFiles } from "./secret-versions.ts";

const CALL_TIMEOUT_MS = 8_000;

export interface RolloutParts {
  readonly server: Pick<ServerProcess, "environment" | "layout" | "trustStamp">;
  readonly nodes: NodeRecords;
  readonly registry: Pick<Registry, "node" | "servers">;
  readonly agents: Pick<Calls, "ask">;
}

const blocked = (subject: string, detail: string): Wait => ({ state: "blocked", detail, subject });

/** A server that does not run gets the current files when it starts. */
const isRunning = ({ state }: ServerView): boolean => state === "up" || state === "suspect" || state === "starting";

export const includedNodes = (nodes: NodeRecords): string[] =>
  nodes.all.map(({ name }) => name).filter((name) => !nodes.isLockedOut(name));

/** Why these nodes could not take part in a rotation. It changes nothing. */
export async function rolloutProblem(parts: RolloutParts, nodes: readonly string[]): Promise<string | undefined> {
  const { agents } = parts;
  const nothing: RotationState = { trust: null, files: {}, consoleRestart: null, nodeKey: null };
  const asked = nodes.map((node) => agents.ask(node, followRotation, nothing, { timeoutMs: CALL_TIMEOUT_MS }));
  return Promise.all(asked).then(() => undefined, messageOf);
}

/** Undefined once every node that is not locked out has the files of this host, and every process uses them. */
export async function rollOut(parts: RolloutParts, job: StoredRotation): Promise<Wait | undefined> {
  const { server, nodes, registry } = parts;
  const folder = server.layout.authority;
  const changesTrust = job.groups.includes("authority") && job.phase !== "install";
  const trust = changesTrust
    ? { authorities: (await openCertificateAuthority(folder)).trustedPem, membershipKeys: publicMembershipKeys(folder) }
    : null;
  const included = includedNodes(nodes);
  const waits = await Promise.all(included.map((node) => askAgent(parts, job, node, trust)));
  const wait = waits.find((each) => each?.state === "blocked") ?? waits.find((each) => each !== undefined);
  if (wait || !trust) return wait;
  const stamp = bundleStamp(trust.authorities);
  const stampOf = (view: ServerView): number | undefined =>
    view.server === server.environment.server ? server.trustStamp : view.health?.counters.trustStamp;
  const late = registry.servers.find(
    (view) => included.includes(view.node) && isRunning(view) && stampOf(view) !== stamp,
  );
  return late && working(`waiting for ${late.server} to load its certificates`);
}

async function askAgent(
  { server, nodes, registry, agents }: RolloutParts,
  job: StoredRotation,
  node: string,
  trust: RotationState["trust"],
): Promise<Wait | undefined> {
  if (registry.node(node)?.state === "down") return blocked(node, `waiting for ${node}, which is down`);
  const isRekeying = trust !== null && job.phase === "renew";
  const state: RotationState = {
    trust,
    files: nodes.isLocal(node) && !nodes.isHere(node) ? rotatedFiles(server.environment.data) : {},
    consoleRestart: job.groups.includes("access") && job.phase === "install" ? job.id : null,
    nodeKey: isRekeying ? { recorded: nodes.get(node)?.key ?? "", isDue: !job.rekeyed.includes(node) } : null,
  };
  try {
    const ask = (asked: RotationState) => agents.ask(node, followRotation, asked, { timeoutMs: CALL_TIMEOUT_MS });
    let { pending, nextNodeKey } = await ask(state);
    if (isRekeying && nextNodeKey !== null) {
      recordNodeKey(nodes, job, node, nextNodeKey);
      // The node cannot check in until it uses that key.
      ({ pending } = await ask({ ...state, nodeKey: { recorded: nextNodeKey, isDue: false } }));
    }
    if (isRekeying && !job.rekeyed.includes(node)) return blocked(node, `${node} has made no new node key`);
    return pending === null ? undefined : working(`waiting for ${node}: ${pending}`);
  } catch (error) {
    return blocked(node, messageOf(error));
  }
}

function recordNodeKey(nodes: NodeRecords, job: StoredRotation, node: string, given: string): void {
  if (!openEvidenceVerifier(given)) throw new Error(`${node} has sent an invalid node key`);
  const key = publicNodeKey(given);
  if ([...nodes.all, ...nodes.removed].some((other) => other.key === key && other.name !== node))
    throw new Error(`${node} has sent the node key of another node`);
  if (!job.rekeyed.includes(node)) job.rekeyed.push(node);
  nodes.update(node, { key });
}
