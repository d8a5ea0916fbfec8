/** Decides whether a host may run servers that it cannot separate. */
import { existsSync } from "node:fs";
import type { ClusterFile } from "../../runtime/configuration/cluster-file.ts";
import { RefusedError } from "../../runtime/command-errors.ts";
import { dataLayout } from "../../runtime/data-layout.ts";

/** An agent's report has room for 200 characters, so the reason goes to its log. */
export const NOT_SEPARATED_CAUSE =
  "it cannot be separated; the node's log says why. Install bubblewrap, or start its host with --allow-unseparated";

export const needsSeparation = (
  data: string,
  cluster: Pick<ClusterFile, "development" | "demo"> | undefined,
): boolean => !cluster?.development && !cluster?.demo && !existsSync(dataLayout(data).unseparatedAllowed);

export class NotSeparatedError extends RefusedError {
  constructor(reason: string) {
    super(
      `servers cannot be separated on this host (${reason}), so an intruder in one could read the certificate authority and all other keys and data here. ` +
        "Install bubblewrap (see docs/security/sandbox.md#when-no-mechanism-works), or accept that risk with --allow-unseparated",
    );
  }
}
