/** Changes of cluster settings (configuration-manager/cluster/settings/), as they are stored and sent. */
import { readFileSync } from "node:fs";
import { z } from "zod";
import { replaceFile } from "../../adapters/disk/replace-file.ts";
import { tryOr } from "../../adapters/try-or.ts";
import { dataLayout } from "../data-layout.ts";
import { type ClusterFile, clusterFileSchema } from "./cluster-file.ts";

/** Entries in the list of one cluster setting, such as `trust-proxy`. @limit Administration */
const SETTING_VALUES_MAX = 1_000;
/** Characters in one value of a cluster setting. @limit Administration */
const SETTING_LENGTH_MAX = 2_048;
const SETTINGS_MAX = 64;

const nameSchema = z.string().regex(/^[A-Za-z][A-Za-z-]{0,63}$/);
const listSchema = z
  .array(
    z
      .string()
      .min(1, "a value expected; none restores the default")
      .max(SETTING_LENGTH_MAX, `at most ${SETTING_LENGTH_MAX} characters expected`)
      .regex(/^\P{Cc}*$/u, "text without control characters expected"),
  )
  .max(SETTING_VALUES_MAX, `at most ${SETTING_VALUES_MAX} values expected`);

export const bySetting = <Value>(value: z.ZodType<Value>) =>
  z
    .record(nameSchema, value)
    .refine((each) => Object.keys(each).length <= SETTINGS_MAX, `at most ${SETTINGS_MAX} settings expected`);

export const settingValuesSchema = bySetting(listSchema);
export type SettingValues = z.infer<typeof settingValuesSchema>;

/** The top-level entries of cluster.json that have been changed. Null: the entry was removed. */
export const changedEntriesSchema = z.record(z.string(), z.unknown());
export type ChangedEntries = z.infer<typeof changedEntriesSchema>;

export function withEntries(cluster: ClusterFile, entries: ChangedEntries = {}): ClusterFile {
  const kept = Object.entries({ ...cluster, ...entries }).filter(([, value]) => value !== null);
  return clusterFileSchema.parse(Object.fromEntries(kept));
}

export const pendingServerSchema = z.object({
  server: z.string(),
  /** `absent`: it is stopped or its node is down. `blocked`: it needs an administrator. */
  state: z.enum(["waiting", "absent", "blocked"]),
  detail: z.string(),
});
/** A server that does not use the current settings yet. */
export type PendingServer = z.infer<typeof pendingServerSchema>;

export const flagsOutcomeSchema = z.object({
  /** Why none of the flags was applied. */
  refusal: z.string().nullable(),
  /** One line for each flag that is older than the cluster's value. */
  ignored: z.array(z.string()),
  pending: z.array(pendingServerSchema),
});
export type FlagsOutcome = z.infer<typeof flagsOutcomeSchema>;

const flagsFileSchema = z.object({
  /** `at` is the first of the successive starts that had this value, in epoch milliseconds. */
  flags: bySetting(z.object({ values: listSchema, at: z.number() })),
  /** The host's agent passes the flags on to the active manager until this is true. */
  isSettled: z.boolean(),
  outcome: flagsOutcomeSchema.optional(),
});
/** The settings that this host's last `redoubt up` was given. */
export type FlagsFile = z.infer<typeof flagsFileSchema>;

export const readFlagsFile = (data: string): FlagsFile | undefined =>
  tryOr(() => flagsFileSchema.parse(JSON.parse(readFileSync(dataLayout(data).startFlags, "utf8"))), undefined);

export const writeFlagsFile = (data: string, flags: FlagsFile): void =>
  replaceFile(dataLayout(data).startFlags, JSON.stringify(flags), { mode: 0o600 });
