/**
 * A server of any component with injectable environment faults (drills F7–F11): a wrong clock, lossy and slow links, or
 * a failing disk. The manager starts it in place of a normal one on an audited command; the program itself is honest.
 * SIGUSR2 starts and stops a fault (ordered-fault.ts) while the process keeps its role. The first time that the fault
 * takes effect is logged as an act.
 */
import { realDisk } from "../adapters/journal/disk.ts";
import { readServerEnvironment, type ServerEnvironment } from "../env.ts";
import { ServerProcess, type ServerProcessHandlers } from "../runtime/server-process.ts";
import { openActs } from "./acts.ts";
import { setTimeout as pause } from "node:timers/promises";
import { type OrderedFault, readOrderedFault } from "./ordered-fault.ts";

const HOUR_MS = 3_600_000;
const DRIFT = 0.1;
const LOSS = 0.1;
const DUPLICATION = 0.1;
const DELAY_MAX_MS = 40;
const SLOW_SYNC_MS = 60;
const SHORT_WRITE_BYTES = 100;
const FLIPPED_READS = 0.02;

const environment = readServerEnvironment();
const acted = openActs(environment.data, environment.server);
let ordered = { fault: "none" as OrderedFault, since: 0, hasStruck: false };
process.on("SIGUSR2", () => {
  ordered = {
    fault: readOrderedFault(environment.data, environment.server),
    since: performance.now(),
    hasStruck: false,
  };
});

function strikes(fault: OrderedFault): boolean {
  if (ordered.fault !== fault) return false;
  if (!ordered.hasStruck) {
    ordered.hasStruck = true;
    acted(fault);
  }
  return true;
}

function wrapClock(): void {
  const real = Date.now.bind(Date);
  Date.now = () => {
    if (strikes("clock ahead")) return real() + HOUR_MS;
    if (strikes("clock behind")) return real() - HOUR_MS;
    return real() + (strikes("clock fast") ? Math.round(DRIFT * (performance.now() - ordered.since)) : 0);
  };
}

function passLossily(pass: () => void): void {
  if (Math.random() < LOSS) return;
  const copies = Math.random() < DUPLICATION ? 2 : 1;
  // Each copy has its own delay, so messages may be reordered.
  for (let copy = 0; copy < copies; copy++) setTimeout(pass, Math.random() * DELAY_MAX_MS);
}

/** Links to the manager and the node agent are unaffected, because those observe the drill. */
function wrapLinks(): void {
  const { sendFrame, open } = ServerProcess.prototype;
  const isWatched = (peer: string): boolean => peer.startsWith("configuration-manager") || peer.startsWith("node-");
  ServerProcess.prototype.sendFrame = function (this: ServerProcess, to, frame) {
    const pass = (): void => sendFrame.call(this, to, frame);
    if (isWatched(to)) pass();
    else if (strikes("links lossy")) passLossily(pass);
    else if (!strikes("links mute") && !strikes("links cut")) pass();
  };
  ServerProcess.prototype.open = function (this: ServerProcess, handlers: ServerProcessHandlers) {
    const receive: ServerProcessHandlers["onMessage"] = (from, message) => {
      if (isWatched(from.server) || !strikes("links cut")) handlers.onMessage(from, message);
    };
    return open.call(this, { ...handlers, onMessage: receive });
  };
}

function failure(code: string, call: string): Error {
  return Object.assign(new Error(`${code}: ${call} (ordered fault)`), { code });
}

function wrapDisk(): void {
  const { read, write, dataSync } = realDisk;
  realDisk.dataSync = async (descriptor) => {
    if (strikes("disk error")) throw failure("EIO", "fdatasync");
    if (strikes("disk slow")) await pause(SLOW_SYNC_MS);
    await dataSync(descriptor);
  };
  realDisk.write = async (descriptor, bytes, offset, length, ...rest) => {
    if (strikes("disk full")) throw failure("ENOSPC", "write");
    return write(
      descriptor,
      bytes,
      offset,
      strikes("disk short") ? Math.min(length, SHORT_WRITE_BYTES) : length,
      ...rest,
    );
  };
  realDisk.read = async (descriptor, bytes, offset, length, position) => {
    const count = await read(descriptor, bytes, offset, length, position);
    const at = offset + Math.floor(Math.random() * count);
    const isChosen = !ordered.hasStruck || Math.random() < FLIPPED_READS;
    if (count > 0 && isChosen && strikes("disk flip")) bytes[at] = (bytes[at] as number) ^ 1;
    return count;
  };
}

const programs: Readonly<Record<string, () => Promise<(environment: ServerEnvironment) => Promise<void>>>> = {
  "traffic-regulator": async () => (await import("../traffic-regulator/traffic-regulator.ts")).runTrafficRegulator,
  "execution-server": async () => (await import("../execution-server/execution-server.ts")).runExecutionServer,
  "state-replica": async () => (await import("../state-replica/state-replica.ts")).runStateReplica,
  "state-master": async () => (await import("../state-master/state-master.ts")).runStateMaster,
  "acceptance-test-server": async () =>
    (await import("../acceptance-test-server/acceptance-test-server.ts")).runAcceptanceTestServer,
};

const run = await programs[environment.component]?.();
if (!run) throw new Error(`"${environment.component}": one of ${Object.keys(programs).join(", ")} expected`);
wrapClock();
wrapLinks();
wrapDisk();
await run(environment);
