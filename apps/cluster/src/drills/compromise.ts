/**
 * Replaces an execution server with a compromised process, and drains the others briefly so that it acquires the leases. The process
 * stays honest until it is signalled.
 */
import type { DrillServer } from "./channel.ts";
import { serversOf, until } from "./channel.ts";
import { findServer, LEASE_HOLDER, type Stage } from "./stage.ts";

const STARTED_LIMIT_MS = 40_000;
const HOLDER_LIMIT_MS = 6_000;

/** The process that replaced a server. */
export interface Compromised {
  readonly server: string;
  readonly pid: number;
}

/** It was killed before it began to misbehave: on a busy machine, even an honest server can miss a deadline. */
export class EndedTooEarly extends Error {}

/** Resolves when the process runs and is ready for work. */
export async function compromise({ channel, hosts }: Stage, target: DrillServer, entry: string): Promise<Compromised> {
  await channel.order({ kind: "replaceServer", server: target.name, entry });
  const pid = await until(STARTED_LIMIT_MS, async () => {
    const now = findServer(await channel.status(), target.name);
    return now?.state === "up" && now.pid !== null && now.pid !== target.pid ? now.pid : undefined;
  });
  if (pid === undefined) throw new Error(`${target.name} did not start with ${entry}`);
  await hosts.prepare(target.name);
  return { server: target.name, pid };
}

/**
 * Restores the honest server. Resolves when the compromised process is gone, since until then it may hold leases and
 * misbehave.
 */
export async function restore({ channel }: Stage, { server, pid }: Compromised): Promise<void> {
  await channel.order({ kind: "restoreServer", server });
  const isGone = await until(
    STARTED_LIMIT_MS,
    async () => findServer(await channel.status(), server)?.pid !== pid || undefined,
  );
  if (!isGone) throw new Error(`${server}: the compromised process is still running`);
}

/** Only one drill at a time may do this. */
export async function becomeHolder({ channel }: Stage, server: string): Promise<void> {
  const status = await channel.status();
  if (findServer(status, server)?.role === LEASE_HOLDER) return;
  const from = channel.events.length;
  const others = serversOf(status, "execution-server").flatMap(({ name }) => (name === server ? [] : [name]));
  await channel.order({ kind: "drain", servers: others });
  // It may have just acquired the leases, before the status shows it.
  const isHolder = await until(
    HOLDER_LIMIT_MS,
    async () =>
      opened(channel.events.slice(from), (name) => name === server) ??
      (findServer(await channel.status(), server)?.role === LEASE_HOLDER || undefined),
  );
  await channel.order({ kind: "endDrain", servers: others });
  if (!isHolder) throw new Error(`${server} did not acquire the leases`);
}

/** Drains the server until another one holds its leases. It is not killed. */
export async function loseLeases({ channel }: Stage, server: string): Promise<void> {
  const from = channel.events.length;
  await channel.order({ kind: "drain", servers: [server] });
  const isOver = await until(HOLDER_LIMIT_MS, () => opened(channel.events.slice(from), (name) => name !== server));
  // The regulator reports nothing about a drained server.
  await channel.order({ kind: "endDrain", servers: [server] });
  if (!isOver) throw new Error(`no server took over the leases of ${server}`);
}

const opened = (events: Stage["channel"]["events"], isRight: (holder: string) => boolean): true | undefined =>
  events.some((event) => event.kind === "epoch.opened" && isRight(event.holder)) || undefined;

/** Tells the compromised process, never its replacement, to begin. Throws {@link EndedTooEarly} when it is gone. */
export async function begin({ hosts }: Stage, { server, pid }: Compromised): Promise<void> {
  if (!(await hosts.on(server, "signal", { name: server, pid }, null)))
    throw new EndedTooEarly(`${server}: the compromised process was killed before it began to misbehave`);
}
