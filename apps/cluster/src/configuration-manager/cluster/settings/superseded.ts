/**
 * A service manager repeats the same flags at every start, and a host may pass its flags on long after it was given them.
 * Such a flag must not undo a later change.
 */
import type { ClusterFile } from "../../../runtime/configuration/cluster-file.ts";
import type { SettingValues } from "../../../runtime/configuration/setting-changes.ts";
import type { StoredSettings } from "../../storage/stored-settings.ts";
import { currentValue, flagOf, CLUSTER_SETTINGS, type Setting } from "./table.ts";
import { isSameValue, valueText } from "./values.ts";

export interface Superseded {
  readonly names: string[];
  /** For the flags whose value differs from the cluster's. */
  readonly warnings: string[];
}

/** @param givenAt when each flag was first given, in epoch milliseconds */
export function supersededFlags(
  cluster: ClusterFile,
  changes: StoredSettings["changes"],
  values: SettingValues,
  givenAt: (name: string) => number,
): Superseded {
  const laterChange = ({ name, partner = name }: Setting) =>
    [changes[name], changes[partner]].find((change) => change && change.at > Math.max(givenAt(name), givenAt(partner)));
  const older = CLUSTER_SETTINGS.filter((setting) => setting.name in values && laterChange(setting));
  const warnings = older.flatMap((setting) => {
    const current = currentValue(setting, cluster);
    const given = values[setting.name] ?? [];
    if (
      isSameValue(given, current) ||
      (current.length === 0 && ["none", "false", setting.fallback].includes(given.join()))
    )
      return [];
    return `${flagOf(setting)} is ignored: ${laterChange(setting)?.by} has set it to ${valueText(current)} since this host was first given it; change it with redoubt config set`;
  });
  return { names: older.map(({ name }) => name), warnings };
}
