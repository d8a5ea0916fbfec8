/**
 * The migrations of a data folder's files, oldest first. A database has migrations of its own (`prisma/`), and a server
 * converts its checkpoints when it opens its journal.
 */
import { randomBytes } from "node:crypto";
import { existsSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { repairAuditTimes } from "@redoubt/database/examine";
import { replaceFile } from "../../adapters/disk/replace-file.ts";
import { CHECKPOINT_FILE } from "../../archive/held-journal.ts";
import { Mailbox } from "../../configuration-manager/alerts/senders/mailbox.ts";
import { readClusterFile, writeClusterFile } from "../../runtime/configuration/cluster-file.ts";
import { dataLayout } from "../../runtime/data-layout.ts";
import { externalDatabases } from "../../runtime/databases.ts";

export interface Step {
  /** It runs in folders of earlier formats. */
  readonly format: number;
  readonly change: string;
  /** No server runs meanwhile. It may be repeated after a crash, and a joined host's folder lacks most files. */
  run(data: string): unknown;
}

const isFirstHost = (data: string): boolean => !existsSync(dataLayout(data).nodeFile);
const namesIn = (folder: string): string[] => (existsSync(folder) ? readdirSync(folder) : []);

function createUserKey(data: string): void {
  const { userKey } = dataLayout(data);
  if (isFirstHost(data) && !existsSync(userKey))
    replaceFile(userKey, randomBytes(32).toString("base64url"), { mode: 0o600 });
}

function removeCheckpointFiles(data: string): void {
  const layout = dataLayout(data);
  for (const node of namesIn(join(data, "nodes")))
    for (const replica of namesIn(layout.nodeFolder(node)).filter((name) => /^state-replica-\d+$/.test(name))) {
      const journal = layout.journal(node, replica);
      for (const name of namesIn(journal)) if (CHECKPOINT_FILE.test(name)) rmSync(join(journal, name));
    }
}

/** `redoubt up --app` used to choose it, and every manager's host has a copy of that choice. */
function leaveDevelopmentMode(data: string): void {
  const cluster = readClusterFile(data);
  if (cluster?.host && cluster.development) writeClusterFile(data, { ...cluster, development: false });
}

/** The warning about a failing channel quoted its URL, which may have a token. */
const removeQuotedAddresses = (data: string): void =>
  new Mailbox(dataLayout(data).secrets).remove(({ text }) =>
    /^Alerts do not reach (?!(the \w+|a) subscription)/.test(text),
  );

async function correctAuditTimes(data: string): Promise<void> {
  const { manager } = externalDatabases(data);
  if (manager !== undefined && isFirstHost(data)) await repairAuditTimes(manager);
}

const removeHeldCopy = (data: string): void => rmSync(join(data, "backup-held"), { recursive: true, force: true });

export const STEPS: readonly Step[] = [
  { format: 8, change: "creating the key for end users", run: createUserKey },
  { format: 11, change: "correcting audit entries that were shifted by a time zone", run: correctAuditTimes },
  {
    format: 16,
    change: "removing the replicas' checkpoint files; they replay their journals once",
    run: removeCheckpointFiles,
  },
  { format: 19, change: "removing what a killed backup has left", run: removeHeldCopy },
  { format: 19, change: "turning off development mode on several hosts", run: leaveDevelopmentMode },
  { format: 19, change: "removing addresses of alert channels from the mailbox", run: removeQuotedAddresses },
];
