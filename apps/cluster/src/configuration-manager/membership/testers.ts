/** Where this cluster's acceptance tests run, and how many of their servers may lie. */
import type { Testers } from "@redoubt/protocol";
import { SETTING_DEFAULTS } from "@redoubt/shared";
import type { ClusterFile } from "../../runtime/configuration/cluster-file.ts";

export type TestedCluster = Partial<Pick<ClusterFile, "profile" | "settings">>;

export const testersOf = ({ profile, settings }: TestedCluster): Testers & { readonly acceptanceFaults: number } => ({
  collocated: profile === "optimized",
  acceptanceFaults: Number(settings?.acceptanceFaultsTolerated ?? SETTING_DEFAULTS.acceptanceFaultsTolerated),
});
