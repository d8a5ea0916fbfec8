/** Plain data about the cluster settings. */
import type { PendingServer } from "../../../runtime/configuration/setting-changes.ts";

export interface SettingStatus {
  name: string;
  description: string;
  kind: "text" | "list" | "boolean" | "number";
  /** Empty: the default applies. */
  values: string[];
  default: string;
  /** The setting that must be changed together with it. */
  partner: string | null;
  /** The components whose servers restart when it changes. */
  restarts: string[];
  /** Why it cannot be changed here. */
  fixedBecause: string | null;
  changedBy: string | null;
  changedAt: string | null;
}

export interface SettingsOverview {
  settings: SettingStatus[];
  /** The servers that do not use these values yet. */
  pending: PendingServer[];
}
