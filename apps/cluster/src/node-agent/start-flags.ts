/**
 * Passes the settings that `redoubt up` was given on to the active manager, whichever host that is on, and records the
 * outcome for the command. On the first host it also keeps the settings in cluster.json current. Joined hosts fetch that file.
 */
import { isDeepStrictEqual } from "node:util";
import { setTimeout as pause } from "node:timers/promises";
import { messageOf } from "../archive/file-errors.ts";
import type { Calls } from "../runtime/calls/calls.ts";
import { submitFlags } from "../runtime/calls/setting-operations.ts";
import { readClusterFile, writeClusterFile } from "../runtime/configuration/cluster-file.ts";
import {
  type FlagsFile,
  type FlagsOutcome,
  readFlagsFile,
  withEntries,
  writeFlagsFile,
} from "../runtime/configuration/setting-changes.ts";
import { secondManagerHostProblem } from "../runtime/databases.ts";
import type { ServerProcess } from "../runtime/server-process.ts";
import type { AgentHost } from "./agent-host.ts";

const CALL_TIMEOUT_MS = 10_000;
const RETRY_MS = 500;
const REFRESH_MS = 15_000;

interface StartFlagsParts {
  readonly server: Pick<ServerProcess, "environment" | "log" | "manager" | "regularly">;
  readonly host: Pick<AgentHost, "isJoined" | "hasOthers">;
  readonly calls: Pick<Calls, "ask">;
}

/** Undefined if no manager answers. */
async function submit(parts: StartFlagsParts, flags: FlagsFile["flags"]): Promise<FlagsOutcome | undefined> {
  const { server, host, calls } = parts;
  const { data } = server.environment;
  if (server.manager === undefined) return undefined;
  const each = <Value>(pick: (flag: FlagsFile["flags"][string]) => Value): Record<string, Value> =>
    Object.fromEntries(Object.entries(flags).map(([name, flag]) => [name, pick(flag)]));
  const input = { values: each(({ values }) => values), agesMs: each(({ at }) => Date.now() - at) };
  try {
    const { outcome, entries } = await calls.ask(server.manager, submitFlags, input, { timeoutMs: CALL_TIMEOUT_MS });
    const cluster = host.isJoined ? undefined : readClusterFile(data);
    if (cluster && !isDeepStrictEqual(cluster, withEntries(cluster, entries)))
      writeClusterFile(data, withEntries(cluster, entries));
    return outcome;
  } catch (error) {
    server.log.debug({ error: messageOf(error) }, "the settings could not be exchanged with the manager");
    return undefined;
  }
}

export async function passOnStartFlags(parts: StartFlagsParts): Promise<void> {
  const { server, host } = parts;
  const { data, node } = server.environment;
  if (!host.hasOthers) return;
  if (!host.isJoined) {
    const cluster = readClusterFile(data);
    if (cluster?.nodes[0]?.name !== node || cluster.kubernetes || secondManagerHostProblem(data) !== undefined) return;
    server.regularly(() => void submit(parts, {}), REFRESH_MS);
  }
  for (let file = readFlagsFile(data); file?.isSettled === false; file = readFlagsFile(data)) {
    const outcome = await submit(parts, file.flags);
    // An upgrade may have been given other flags meanwhile.
    if (outcome && isDeepStrictEqual(file, readFlagsFile(data)) && !isDeepStrictEqual(outcome, file.outcome)) {
      const isSettled = outcome.pending.every(({ state }) => state !== "waiting");
      writeFlagsFile(data, { flags: file.flags, outcome, isSettled });
    }
    await pause(RETRY_MS, undefined, { ref: false });
  }
}
