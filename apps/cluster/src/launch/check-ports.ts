/** Checks that every port in a cluster's range is free, and names the process that holds one. */
import { existsSync, readdirSync, readFileSync, readlinkSync } from "node:fs";
import { createServer } from "node:net";
import { basename } from "node:path";
import { tryOr } from "../adapters/try-or.ts";
import { RefusedError } from "../runtime/command-errors.ts";
import type { ClusterFile } from "../runtime/configuration/cluster-file.ts";
import type { NodeFile } from "../runtime/configuration/node-file.ts";
import { listenerAddresses } from "../runtime/configuration/listener-settings.ts";
import { PORT_BLOCK, portsOf } from "../runtime/ports.ts";

/** Offsets in the block. */
const SERVERS_FROM = 10;
const POSTGRES_FROM = 70;
/** Matches a listening socket in /proc/net/tcp: local address, remote address, state. */
const LISTENING = /^\s*\d+: [0-9A-F]+:[0-9A-F]{4} [0-9A-F]+:0000 0A /;

interface Wanted {
  readonly port: number;
  readonly address: string;
  readonly what: string;
}

const serverPorts = (portBase: number, address: string): Wanted[] =>
  Array.from({ length: POSTGRES_FROM - SERVERS_FROM }, (_, index) => ({
    port: portBase + SERVERS_FROM + index,
    address,
    what: "servers",
  }));

export const checkOwnAddress = (address: string): Promise<void> =>
  checkFree([{ port: 0, address, what: "--address or --bind" }], false);

export const checkJoinedPorts = ({ portBase, bind }: NodeFile): Promise<void> =>
  checkFree([{ port: portsOf(portBase).agent, address: bind, what: "agent" }, ...serverPorts(portBase, bind)], false);

/** Throws an error that names the port and its owner; never falls back to another port. */
export async function checkPorts(cluster: ClusterFile, isNew: boolean): Promise<void> {
  const ports = portsOf(cluster.portBase);
  const bind = cluster.host?.bind;
  if (bind !== undefined) await checkOwnAddress(bind);
  const wanted: Wanted[] = [
    ...listenerAddresses(cluster.door?.address ?? "127.0.0.1").map((address) => ({
      port: ports.clientApi,
      address,
      what: "client API",
    })),
    { port: ports.console, address: "127.0.0.1", what: "console" },
    { port: ports.administration, address: "127.0.0.1", what: "administration API" },
    { port: ports.metrics, address: "127.0.0.1", what: "metrics" },
    ...(cluster.remote
      ? [{ port: ports.remoteAdministration, address: cluster.remote.address, what: "--admin-address" }]
      : []),
    ...cluster.nodes.map((node) => ({ port: node.port, address: bind ?? node.address, what: `agent of ${node.name}` })),
  ];
  // A process that listens on the wildcard address also holds these ports.
  const [{ address = "127.0.0.1" } = {}] = cluster.nodes;
  wanted.push(...serverPorts(cluster.portBase, bind ?? address));
  wanted.push({ port: ports.join, address: bind ?? address, what: "join port" });
  // A master's database may be running in a joined folder on this machine.
  const from = bind === undefined || isNew ? POSTGRES_FROM : ports.managerPostgres(1) - cluster.portBase;
  for (let offset = from; offset < PORT_BLOCK; offset++)
    wanted.push({ port: cluster.portBase + offset, address: "127.0.0.1", what: "Postgres" });
  await checkFree(wanted, isNew);
}

async function checkFree(wanted: readonly Wanted[], isNew: boolean): Promise<void> {
  for (const { port, address, what } of wanted) {
    const code = await listenError(port, address);
    if (code === undefined) continue;
    if (code === "EADDRNOTAVAIL") throw new RefusedError(`${address} (${what}) is not an address of this machine`);
    if (code === "EACCES") throw new RefusedError(`port ${port} (${what}) may not be used by this user`);
    throw new RefusedError(
      `port ${port} (${what}) is taken by ${ownerOf(port)}; stop that process${isNew ? ", or choose another --port-base" : " (a cluster's ports cannot be changed)"}; see docs/operate/running.md#ports`,
    );
  }
}

/** The system error that prevents listening there; undefined if the port is free. */
const listenError = (port: number, address: string): Promise<string | undefined> =>
  new Promise((resolve) => {
    const probe = createServer();
    probe.once("error", ({ code }: NodeJS.ErrnoException) => resolve(code ?? "unknown"));
    probe.listen({ port, host: address, exclusive: true }, () => probe.close(() => resolve(undefined)));
  });

/** Best effort from /proc: which process listens on a port. */
function ownerOf(port: number): string {
  const hex = port.toString(16).toUpperCase().padStart(4, "0");
  try {
    // Most servers listen on "::", which also binds the port on every IPv4 address.
    const line = ["/proc/net/tcp", "/proc/net/tcp6"]
      .filter((file) => existsSync(file))
      .flatMap((file) => readFileSync(file, "utf8").split("\n"))
      .find((row) => LISTENING.test(row) && row.trim().split(/\s+/)[1]?.endsWith(`:${hex}`));
    const inode = line?.trim().split(/\s+/)[9];
    return inode === undefined ? "another process" : (processWithSocket(inode) ?? "another user's process");
  } catch {
    return "another process";
  }
}

function processWithSocket(inode: string): string | undefined {
  const holders = readdirSync("/proc").filter((name) => /^\d+$/.test(name) && holdsSocket(name, inode));
  // A child that is being started still shares its parent's sockets.
  const pid = holders.find((each) => !holders.includes(parentOf(each) ?? each));
  // Node.js names its main thread, so `comm` would not be the name of the program.
  return pid && `${basename(readlinkSync(`/proc/${pid}/exe`))} (pid ${pid})`;
}

/** False for another user's process, and for one that has just exited. */
function holdsSocket(pid: string, inode: string): boolean {
  const descriptors = tryOr(() => readdirSync(`/proc/${pid}/fd`), []);
  return descriptors.some((descriptor) => targetOf(`/proc/${pid}/fd/${descriptor}`) === `socket:[${inode}]`);
}

function parentOf(pid: string): string | undefined {
  return /^PPid:\s*(\d+)/m.exec(tryOr(() => readFileSync(`/proc/${pid}/status`, "utf8"), ""))?.[1];
}

/** Undefined for a descriptor that was closed after it was listed, which is common in a busy process. */
function targetOf(descriptor: string): string | undefined {
  return tryOr(() => readlinkSync(descriptor), undefined);
}
