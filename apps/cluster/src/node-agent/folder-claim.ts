/** What a joined host tells the manager about its folder, so that a copy of the folder is noticed. */
import { readNodeFile } from "../runtime/configuration/node-file.ts";
import type { JoinRequest } from "../runtime/joining/protocol.ts";
import { JournalStamps } from "./journal-stamps.ts";

/** Undefined unless the folder has joined a cluster. */
export function folderClaim(data: string, isStarting: boolean): JoinRequest["folder"] {
  const node = readNodeFile(data);
  if (!node) return undefined;
  const journals = new JournalStamps({ data, cluster: node.cluster, node: node.name }).revisions();
  return { address: node.address, isStarting, journals };
}
