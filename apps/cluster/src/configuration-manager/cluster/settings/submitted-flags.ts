/** Applies the settings that `redoubt up` was given on a manager's host, and that its agent passes on. */
import type { z } from "zod";
import type { submitFlags } from "../../../runtime/calls/setting-operations.ts";
import type { ClusterFile } from "../../../runtime/configuration/cluster-file.ts";
import type { SettingValues } from "../../../runtime/configuration/setting-changes.ts";
import { AdministrationError, type AuditTrail, completionOf } from "../../api/actor.ts";
import type { NodeRecords } from "../nodes/node-records.ts";
import type { ClusterSettings } from "./cluster-settings.ts";
import { supersededFlags } from "./superseded.ts";
import { changedSettings, withValues } from "./values.ts";

const DETAIL_LENGTH_MAX = 4_096;

export interface SubmissionParts {
  readonly cluster: ClusterFile;
  readonly settings: Pick<ClusterSettings, "change" | "show" | "stored">;
  readonly nodes: Pick<NodeRecords, "get">;
  readonly audit: AuditTrail;
}

async function apply({ cluster, settings, audit }: SubmissionParts, values: SettingValues, node: string) {
  if (changedSettings(cluster, withValues(cluster, values)).length === 0) return;
  const actor = { name: `redoubt up on ${node}`, role: "admin", via: "local" } as const;
  const detail = JSON.stringify({ values }).slice(0, DETAIL_LENGTH_MAX);
  const subject = Object.keys(values).join(", ");
  const entry = await audit.append({ actor, action: "config.set", subject, reason: null, detail });
  try {
    await entry.finish({ outcome: "succeeded", summary: await settings.change(values, actor.name) });
  } catch (error) {
    await entry.finish(completionOf(error));
    throw error;
  }
}

/** Submitting the same flags again changes nothing. Rejects if the agent should try again. */
export async function takeFlags(
  parts: SubmissionParts,
  { values, agesMs }: z.infer<typeof submitFlags.input>,
  node: string,
): Promise<z.infer<typeof submitFlags.output>> {
  const { cluster, settings, nodes } = parts;
  if (!nodes.get(node)?.roles.includes("configuration-manager")) {
    const refusal = `${node} lacks the role manager, so it cannot change cluster settings`;
    return { outcome: { refusal, ignored: [], pending: [] }, entries: {} };
  }
  const now = Date.now();
  const older = supersededFlags(cluster, settings.stored.changes, values, (name) => now - (agesMs[name] ?? 0));
  let refusal: string | null = null;
  try {
    await apply(
      parts,
      Object.fromEntries(Object.entries(values).filter(([name]) => !older.names.includes(name))),
      node,
    );
  } catch (error) {
    if (!(error instanceof AdministrationError) || error.code === "unavailable") throw error;
    refusal = error.message;
  }
  const pending = refusal === null ? settings.show().pending : [];
  return { outcome: { refusal, ignored: older.warnings, pending }, entries: settings.stored.entries ?? {} };
}
