/** DATA/node.json: what a joined host knows about itself and its cluster. Only joined folders have it. */
import { replaceFile } from "../../adapters/disk/replace-file.ts";
import { existsSync, readFileSync } from "node:fs";
import { parseJsonFile, SERVER_COMPONENTS } from "@redoubt/shared";
import { z } from "zod";
import { dataLayout } from "../data-layout.ts";

const nodeFileSchema = z.object({
  format: z.literal(1),
  dataFormat: z.number().int(),
  cluster: z.string(),
  name: z.string(),
  /** Where other nodes reach this one, and the address on which it listens. */
  address: z.string(),
  bind: z.string(),
  portBase: z.number().int(),
  roles: z.array(z.enum(SERVER_COMPONENTS)),
  /** HOST:PORT, as given to `redoubt join`. The stored membership names the current managers. */
  managers: z.array(z.string()),
  /** SHA-256 of the authority's public key. */
  pin: z.string(),
  /** The manager has reported that this node was removed. */
  isRemoved: z.boolean().optional(),
});

export type NodeFile = z.infer<typeof nodeFileSchema>;

export function readNodeFile(data: string): NodeFile | undefined {
  const file = dataLayout(data).nodeFile;
  if (!existsSync(file)) return undefined;
  try {
    return nodeFileSchema.parse(parseJsonFile(readFileSync(file)));
  } catch (error) {
    throw new Error(`${file} is not a valid node configuration: ${error instanceof Error ? error.message : error}`);
  }
}

export function writeNodeFile(data: string, node: NodeFile): void {
  const file = dataLayout(data).nodeFile;
  replaceFile(file, `${JSON.stringify(node, undefined, 2)}\n`);
}
