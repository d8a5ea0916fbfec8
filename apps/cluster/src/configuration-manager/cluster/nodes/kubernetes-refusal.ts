/** Commands that add, remove or rearrange hosts do not apply to pods. */
import type { ClusterFile } from "../../../runtime/configuration/cluster-file.ts";
import { AdministrationError } from "../../api/actor.ts";

export function refuseInKubernetes({ kubernetes }: Pick<ClusterFile, "kubernetes">): void {
  if (kubernetes)
    throw new AdministrationError(
      "refused",
      "This cluster's nodes are pods in Kubernetes. Change a degree to add or remove pods, and use kubectl to move or replace them.",
    );
}
