/**
 * An upgrade across protocol revisions. The hosts wait for each other while they serve, and then each stops its processes and
 * starts anew. To the protocol that is a crash of every server, which loses no acknowledged request (I3). Nothing is asked of
 * the previous release: its processes are found by their records, and its revision by a handshake.
 */
import { readFileSync } from "node:fs";
import { setTimeout as pause } from "node:timers/promises";
import { type Component, isOnRequestPath, type MembershipMessage, type PeerAddress } from "@redoubt/shared";
import { type LinkIdentity, listenForLinks, revisionAt } from "../adapters/link/index.ts";
import { isAlive, listProcessRecords, type ProcessRecord, stop } from "../adapters/supervisor/index.ts";
import { tryOr } from "../adapters/try-or.ts";
import { announceRestart, DEFERRAL_MAX_MS, endRestart } from "../node-agent/planned-restart.ts";
import { RefusedError } from "../runtime/command-errors.ts";
import { readClusterFile } from "../runtime/configuration/cluster-file.ts";
import { readNodeFile } from "../runtime/configuration/node-file.ts";
import { dataLayout } from "../runtime/data-layout.ts";
import { portsOf } from "../runtime/ports.ts";
import { readLinkIdentity } from "../runtime/server-process.ts";
import { ranOtherRevision } from "./build.ts";
import { probe } from "./readiness/probe.ts";
import { namesOf, printExitReason, runningAgents } from "./start.ts";
import { strayProcesses } from "./stray-processes.ts";
import { PROGRESS_PERIOD_MS } from "./timeouts.ts";

const POLL_MS = 250;
const GRACE_MS = 5_000;
/** The time that a regulator gets, once it is ready, for the requests that have been waiting. */
const BACKLOG_MS = 2_000;

export interface Restart {
  readonly data: string;
  readonly print: (line: string) => void;
  readonly interrupted: AbortSignal;
}

interface Host {
  readonly cluster: string;
  readonly bind: string;
  readonly portBase: number;
  readonly identity: LinkIdentity;
  /** The agents and servers of the other hosts. */
  readonly others: readonly PeerAddress[];
}

/** Undefined for a single machine, and for a folder that has never been placed. */
function hostOf(data: string): Host | undefined {
  const layout = dataLayout(data);
  const first = readClusterFile(data);
  const own =
    readNodeFile(data) ??
    (first?.host &&
      first.nodes[0] && { ...first.host, ...first.nodes[0], cluster: first.name, portBase: first.portBase });
  if (!own) return undefined;
  return tryOr(() => {
    const { directory } = JSON.parse(readFileSync(layout.membership(own.name), "utf8")) as MembershipMessage;
    const others = directory.peers.filter(({ address }) => address !== own.address);
    return { ...own, identity: readLinkIdentity(layout.tls(own.name, own.name)), others };
  }, undefined);
}

/** Those that are down are not asked again, because each question would take until its timeout. */
async function ofOtherRevision({ others, identity }: Host, component: Component): Promise<PeerAddress[]> {
  const peers = others.filter((peer) => peer.component === component);
  const revisions = await Promise.all(peers.map((peer) => revisionAt(peer, identity)));
  return peers.filter((_, index) => revisions[index] === "other");
}

/** Waits until each of these peers is down, speaks this revision, or is on a host that waits too. */
async function awaitPeers(
  { print, interrupted }: Restart,
  { identity, portBase }: Host,
  peers: readonly PeerAddress[],
  advice: string,
): Promise<void> {
  const isAwaited = async (peer: PeerAddress): Promise<boolean> =>
    (await revisionAt(peer, identity)) === "other" &&
    (await revisionAt({ address: peer.address, port: portsOf(portBase).upgrade }, identity)) !== "same";
  for (let reported = { names: "", atMs: 0 }; ; await pause(POLL_MS)) {
    const awaited = await Promise.all(peers.map(isAwaited));
    interrupted.throwIfAborted();
    const names = peers.flatMap(({ server }, index) => (awaited[index] ? server : [])).join(", ");
    if (names === "") return;
    if (names === reported.names && performance.now() - reported.atMs < PROGRESS_PERIOD_MS) continue;
    reported = { names, atMs: performance.now() };
    print(`waiting for ${names}, still on another protocol revision: ${advice}`);
  }
}

/** A manager's pod starts only after the managers of another revision, whose database it would migrate under them. */
export async function awaitOtherManagers(restart: Restart): Promise<void> {
  const host = ranOtherRevision(restart.data) ? hostOf(restart.data) : undefined;
  if (!host) return;
  const managers = await ofOtherRevision(host, "configuration-manager");
  await awaitPeers(restart, host, managers, "Kubernetes replaces the managers first");
}

async function stopProcesses({ data }: Restart): Promise<void> {
  const stopAll = async (records: readonly ProcessRecord[], graceMs: number): Promise<void> => {
    await Promise.all(records.map((record) => stop(record, { graceMs })));
    const surviving = records.filter(isAlive);
    if (surviving.length > 0) throw new RefusedError(`these processes cannot be stopped: ${namesOf(surviving)}`);
  };
  // The next processes adopt the databases, which saves their recovery.
  const running = (): ProcessRecord[] =>
    listProcessRecords(dataLayout(data).run).filter(
      (record) => isAlive(record) && !record.name.startsWith("postgres-"),
    );
  printExitReason(data);
  await stopAll(runningAgents(data), GRACE_MS);
  // Requests are still served meanwhile. A manager that stops in good order hands back its lease.
  await stopAll(
    running().filter(({ name }) => !isOnRequestPath(name.replace(/-\d+$/, ""))),
    GRACE_MS,
  );
  await stopAll(running(), 0);
  await stopAll(
    strayProcesses(data).filter(({ name }) => name !== "postgres"),
    0,
  );
}

/**
 * If the folder last ran another revision, waits until every running host is ready for the restart, and stops this one's
 * processes. An interruption before that changes nothing.
 */
export async function stopOtherRevision(restart: Restart): Promise<void> {
  const { data, print, interrupted } = restart;
  if (!ranOtherRevision(data)) return;
  const host = hostOf(data);
  const agents = host ? await ofOtherRevision(host, "node-agent") : [];
  const ignore = (): void => undefined;
  // This port tells the other hosts that this one is ready.
  const signal =
    host &&
    (await listenForLinks({
      clusterName: host.cluster,
      address: host.bind,
      port: portsOf(host.portBase).upgrade,
      identity: host.identity,
      onFrame: ignore,
      onViolation: ignore,
    }));
  try {
    if (host) await awaitPeers(restart, host, agents, "install this release there and run redoubt up");
    interrupted.throwIfAborted();
    if (runningAgents(data).length === 0) return;
    print("this cluster runs another protocol revision: replies pause while all servers restart");
    await stopProcesses(restart);
    announceRestart(data);
  } finally {
    await signal?.close();
  }
}

/** Lets the console start once requests are served. It also returns on timeout, because a host may have no regulator. */
export async function awaitFirstReplies({ data, interrupted }: Restart, portBase: number): Promise<void> {
  const url = `http://127.0.0.1:${portsOf(portBase).clientApi}/readyz`;
  try {
    for (const deadline = performance.now() + DEFERRAL_MAX_MS; performance.now() < deadline; await pause(POLL_MS)) {
      interrupted.throwIfAborted();
      if ((await probe(url, interrupted, DEFERRAL_MAX_MS)) === 200) return await pause(BACKLOG_MS);
    }
  } finally {
    endRestart(data);
  }
}
