/**
 * The flags of `redoubt up` that are cluster settings. If managers can run on several hosts, this host's cluster.json may
 * be outdated, so its agent passes the flags on to the active manager (node-agent/start-flags.ts). Otherwise they are
 * saved before the start.
 */
import { setTimeout as pause } from "node:timers/promises";
import { AdministrationError } from "../../configuration-manager/api/actor.ts";
import { supersededFlags } from "../../configuration-manager/cluster/settings/superseded.ts";
import {
  isSameValue,
  valuesIn,
  withoutSettings,
  withValues,
} from "../../configuration-manager/cluster/settings/values.ts";
import { lastOrders } from "../../configuration-manager/storage/memory.ts";
import { addressProblem, certificateProblem } from "../../node-agent/requests/setting-checks.ts";
import { UsageError } from "../../runtime/command-errors.ts";
import { type ClusterFile, readClusterFile } from "../../runtime/configuration/cluster-file.ts";
import {
  type FlagsFile,
  readFlagsFile,
  type SettingValues,
  settingValuesSchema,
  writeFlagsFile,
} from "../../runtime/configuration/setting-changes.ts";
import { dataLayout } from "../../runtime/data-layout.ts";
import { secondManagerHostProblem } from "../../runtime/databases.ts";
import type { LaunchOptions } from "../options.ts";
import { processorPressure, timeoutUsed } from "../timeouts.ts";

const POLL_MS = 200;
/** After a power cut the hosts start in any order, so a manager may be long in coming. */
const ANSWER_LIMIT_MS = 15_000;
/** Without flags, the answer only brings this host's copy of the settings up to date. */
const REFRESH_LIMIT_MS = 2_000;
const ROLLOUT_LIMIT_MS = 90_000;
/** Accepts every value that is valid on its own. The manager checks the combination. */
const LENIENT = {
  door: { address: "127.0.0.1", trustedProxies: ["127.0.0.1"] },
  remote: { address: "0.0.0.0", names: [] },
  settings: {},
} as Partial<ClusterFile> as ClusterFile;

type Print = (line: string) => void;

/** Whether managers on other hosts may have changed the settings. */
export const sharesSettings = (data: string, cluster: ClusterFile | undefined): boolean =>
  cluster?.host !== undefined && secondManagerHostProblem(data) === undefined;

export const withoutFlags = (options: LaunchOptions): LaunchOptions =>
  withoutSettings(options, Object.keys(valuesIn(options)));

/** A flag that the previous start had too keeps its time. Throws UsageError. */
export function startFlagsOf(options: LaunchOptions): FlagsFile["flags"] {
  const { data: values, error } = settingValuesSchema.safeParse(valuesIn(options));
  if (!values)
    throw new UsageError(error.issues.map(({ path, message }) => `--${String(path[0])}: ${message}`).join("; "));
  const before = readFlagsFile(options.data)?.flags ?? {};
  const flags = Object.entries(values).map(([name, given]) => {
    const last = before[name];
    return [name, last && isSameValue(last.values, given) ? last : { values: given, at: Date.now() }];
  });
  return Object.fromEntries(flags);
}

/** Throws UsageError naming a flag that no manager would accept. */
export function checkFlags(options: LaunchOptions): void {
  const values: SettingValues = valuesIn(options);
  const { "client-address": address, ...others } = values;
  try {
    withValues(LENIENT, others);
    if (address) withValues(LENIENT, { "client-address": address });
  } catch (error) {
    throw error instanceof AdministrationError ? new UsageError(`--${error.message}`) : error;
  }
}

/** For the only manager's host: drops the flags that an administrator has changed since, unless the saved values cannot be used. */
async function withoutSuperseded(
  options: LaunchOptions,
  cluster: ClusterFile,
  flags: FlagsFile["flags"],
  print: Print,
): Promise<LaunchOptions> {
  const { data } = options;
  const { changes = {} } = lastOrders(dataLayout(data).managerMemory(cluster.nodes[0]?.name ?? "")).settings ?? {};
  const { names, warnings } = supersededFlags(cluster, changes, valuesIn(options), (name) => flags[name]?.at ?? 0);
  if (names.length === 0) return options;
  for (const { address, tls } of [cluster.door ?? [], cluster.remote ?? []].flat())
    if ((await addressProblem(address)) !== null || (tls && certificateProblem(data, tls) !== null)) return options;
  for (const warning of warnings) print(`warning: ${warning}`);
  return withoutSettings(options, names);
}

/** Divides the first host's options into those that are saved before the start and the flags that its agent passes on. */
export async function firstHostStart(
  options: LaunchOptions,
  print: Print,
): Promise<{ readonly saved: LaunchOptions; readonly flags: FlagsFile }> {
  const cluster = readClusterFile(options.data);
  const flags = startFlagsOf(options);
  if (sharesSettings(options.data, cluster)) {
    checkFlags(options);
    return { saved: withoutFlags(options), flags: { flags, isSettled: false } };
  }
  const saved = cluster ? await withoutSuperseded(options, cluster, flags, print) : options;
  return { saved, flags: { flags, isSettled: true } };
}

/** Waits until the servers use the flags that the agent passes on, or prints which do not. Throws UsageError if they are refused. */
export async function awaitFlags(data: string, print: Print, interrupted: AbortSignal): Promise<void> {
  let file = readFlagsFile(data);
  const hasFlags = Object.keys(file?.flags ?? {}).length > 0;
  for (let usedMs = 0; file?.isSettled === false; file = readFlagsFile(data)) {
    if (!hasFlags && (file.outcome || usedMs > REFRESH_LIMIT_MS)) break;
    if (usedMs > (file.outcome ? ROLLOUT_LIMIT_MS : ANSWER_LIMIT_MS)) break;
    await pause(POLL_MS);
    interrupted.throwIfAborted();
    usedMs += timeoutUsed(POLL_MS, hasFlags ? processorPressure() : 0);
  }
  if (!file || !hasFlags || (file.isSettled && !file.outcome)) return;
  if (!file.outcome)
    return print("warning: no manager has answered, so the settings are not changed yet; the agent keeps trying");
  const { refusal, ignored, pending } = file.outcome;
  if (refusal !== null) {
    // The same flags count as new at the next start.
    writeFlagsFile(data, { flags: {}, isSettled: true });
    throw new UsageError(`the manager refuses the settings: ${refusal}`);
  }
  for (const warning of ignored) print(`warning: ${warning}`);
  for (const { server, detail } of pending) print(`warning: ${server} does not use the settings yet: ${detail}`);
}
