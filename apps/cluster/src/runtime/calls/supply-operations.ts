/** What an agent asks of the manager, because its host shares no folder with the manager's. */
import { z } from "zod";
import { pieceSchema } from "./file-operations.ts";
import { defineOperation } from "./operation.ts";

const repeatable = { isRepeatable: true };

export const readBundle = defineOperation(
  "bundle.read",
  z.object({ hash: z.string().regex(/^[0-9a-f]{64}$/), file: z.string().max(64), offset: z.int().nonnegative() }),
  pieceSchema,
  repeatable,
);

/** The files that the node's servers need, by path in the data folder. Null: unreadable now, so keep the last copy. */
export const hostFiles = defineOperation(
  "host.files",
  z.null(),
  z.record(z.string().regex(/^(cluster\.json|(secrets|ca)(\/\w[\w.-]*)+)$/), z.string().nullable()),
  repeatable,
);

/** True if the master may start with an empty journal as an initial member. Only one claim per master is ever granted. */
export const claimFirstStart = defineOperation(
  "master.firstStart",
  z.object({ server: z.string().max(64), claim: z.string().min(16).max(64) }),
  z.boolean(),
  repeatable,
);
