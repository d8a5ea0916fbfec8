/** Converts between settings' values, the options of `redoubt up` and the cluster's configuration. Reads no file. */
import { durationText, settingValue } from "@redoubt/shared";
import { UsageError } from "../../../runtime/command-errors.ts";
import type { ClusterFile } from "../../../runtime/configuration/cluster-file.ts";
import type { ListenerOptions } from "../../../runtime/configuration/listener-file.ts";
import { LOCAL } from "../../../runtime/configuration/listener-settings.ts";
import { checkBudgets } from "../../../runtime/configuration/memory-budgets.ts";
import type { RemoteOptions } from "../../../runtime/configuration/remote-file.ts";
import type { SettingValues } from "../../../runtime/configuration/setting-changes.ts";
import { AdministrationError } from "../../api/actor.ts";
import { listenerOf, NONE } from "./listener-options.ts";
import { remoteOf } from "./remote-options.ts";
import { CLUSTER_SETTINGS, currentValue, type Setting, settingNamed } from "./table.ts";

/** Masters' clocks may differ by this much, so slot times are no more accurate than this. */
const METADATA_RETENTION_MS_MIN = 60_000;
/** The period in which all server processes are replaced, one after the other. */
const REJUVENATION_MS_MIN = 10 * 60_000;
const ERASURE_DELAY_MS_MIN = 10_000;

interface Options {
  readonly door?: Partial<ListenerOptions>;
  readonly remote?: RemoteOptions;
  readonly settings?: Readonly<Record<string, string>>;
  readonly testing?: { readonly drills?: boolean };
}
type Sections = Record<string, Record<string, unknown> | undefined>;

/** Throws UsageError naming the flag. */
export function checkPeriods(settings: Partial<Record<string, string>>): void {
  const { erasureDelayMs, metadataRetentionMs, rejuvenationMs } = settings;
  const isShort = (ms: string | undefined, least: number): boolean => Number(ms) > 0 && Number(ms) < least;
  if (isShort(metadataRetentionMs, METADATA_RETENTION_MS_MIN))
    throw new UsageError(
      `--setting metadataRetentionMs: 0 (keeps everything) or at least ${durationText(METADATA_RETENTION_MS_MIN)} expected`,
    );
  if (isShort(erasureDelayMs, ERASURE_DELAY_MS_MIN))
    throw new UsageError(
      `--setting erasureDelayMs: 0 (only on request) or at least ${durationText(ERASURE_DELAY_MS_MIN)} expected`,
    );
  if (isShort(rejuvenationMs, REJUVENATION_MS_MIN))
    throw new UsageError(
      `--setting rejuvenationMs: 0 (never) or at least ${durationText(REJUVENATION_MS_MIN)} expected`,
    );
}

/** Throws UsageError naming the flag. */
function withOptions(cluster: ClusterFile, { door, remote, testing, settings: numbers = {} }: Options): ClusterFile {
  const settings = Object.entries({ ...cluster.settings, ...numbers }).filter(([, value]) => value !== NONE);
  checkPeriods(numbers);
  checkBudgets(Object.fromEntries(settings));
  const clientAddress = door?.clientAddress === NONE ? LOCAL : door?.clientAddress;
  return {
    ...cluster,
    door: listenerOf(cluster.door, { trustProxy: [], ...door, clientAddress }, { readsFiles: false }),
    remote: remoteOf(cluster.remote, remote, { readsFiles: false }),
    settings: Object.fromEntries(settings),
    ...(testing?.drills !== undefined && { drillsEnabled: testing.drills }),
  };
}

export const invalidSetting = (name: string, cause: string): AdministrationError =>
  new AdministrationError("invalid", `${name}: ${cause}`, name);

function optionOf({ name, kind }: Setting, values: readonly string[]): unknown {
  if (kind === "list") return values.length > 0 ? values : [NONE];
  if (values.length > 1) throw invalidSetting(name, "one value expected");
  const value = settingValue(name, values[0] ?? NONE);
  if (kind === "boolean" && ![NONE, "true", "false"].includes(value))
    throw invalidSetting(name, "true or false expected");
  if (kind === "number" && value !== NONE && !/^\d{1,12}$/.test(value))
    throw invalidSetting(
      name,
      `a whole number of at most 12 digits expected${name.endsWith("Ms") ? ", or a duration such as 6h" : ""}`,
    );
  return kind === "boolean" ? value === "true" : value;
}

/** The configuration with these values. Throws an AdministrationError that names the setting and the cause. */
export function withValues(cluster: ClusterFile, values: SettingValues): ClusterFile {
  const options: Sections = {};
  for (const [name, value] of Object.entries(values)) {
    const setting = settingNamed(name);
    if (!setting) throw invalidSetting(name, `one of ${CLUSTER_SETTINGS.map((each) => each.name).join(", ")} expected`);
    const [section, key] = setting.option;
    options[section] = { ...options[section], [key]: optionOf(setting, value) };
  }
  try {
    return withOptions(cluster, options);
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    const message = error.message.replace(/(^| )--(setting )?/g, "$1");
    throw new AdministrationError("invalid", message, /^[\w-]+/.exec(message)?.[0] ?? null);
  }
}

/** The settings among the options of `redoubt up`. */
export function valuesIn(options: object): SettingValues {
  const given = CLUSTER_SETTINGS.map(({ name, option: [section, key] }): [string, string[]] => [
    name,
    [(options as Sections)[section]?.[key] ?? []].flat().map(String),
  ]);
  return Object.fromEntries(given.filter(([, values]) => values.length > 0));
}

/** The options of `redoubt up` as if these settings had not been given. */
export function withoutSettings<Given extends object>(options: Given, names: readonly string[]): Given {
  const rest = { ...options } as Sections;
  for (const { kind, option } of CLUSTER_SETTINGS.filter(({ name }) => names.includes(name))) {
    const [section, key] = option;
    const { [key]: _given, ...others } = rest[section] ?? {};
    rest[section] = kind === "list" ? { ...others, [key]: [] } : others;
  }
  return rest as Given;
}

export const isSameValue = (left: readonly string[], right: readonly string[]): boolean =>
  JSON.stringify(left) === JSON.stringify(right);

export const changedSettings = (before: ClusterFile, after: ClusterFile): Setting[] =>
  CLUSTER_SETTINGS.filter((setting) => !isSameValue(currentValue(setting, before), currentValue(setting, after)));

export const valueText = (values: readonly string[]): string => values.join(", ") || NONE;
