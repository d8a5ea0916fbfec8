/** The calls between the manager and an agent about cluster settings. */
import { z } from "zod";
import {
  bySetting,
  changedEntriesSchema,
  flagsOutcomeSchema,
  settingValuesSchema,
} from "../configuration/setting-changes.ts";
import { defineOperation } from "./operation.ts";

/** An agent passes on the flags of `redoubt up`. Their ages do not depend on the two hosts' clocks agreeing. */
export const submitFlags = defineOperation(
  "settings.submit",
  z.object({ values: settingValuesSchema, agesMs: bySetting(z.number()) }),
  z.object({ outcome: flagsOutcomeSchema, entries: changedEntriesSchema }),
  { isRepeatable: true },
);

const problem = z.string().max(2_500).nullable();
const path = z.string().max(2_048);

/** Why this host cannot listen on the address; null if it can. */
export const checkAddress = defineOperation("settings.checkAddress", z.string().max(64), problem, {
  isRepeatable: true,
});

/** Why this host cannot use the files; null if it can. */
export const checkCertificate = defineOperation(
  "settings.checkCertificate",
  z.object({ certificate: path, key: path }),
  problem,
  { isRepeatable: true },
);
