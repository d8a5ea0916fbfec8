/** Offers one of this host's bundles to a manager that lacks it. */
import { mkdir, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { z } from "zod";
import { isIntactBundle, packBundle } from "../../applications/packed-bundle.ts";
import { defineOperation } from "../../runtime/calls/operation.ts";
import { dataLayout } from "../../runtime/data-layout.ts";

export const stageBundle = defineOperation("bundle.stage", z.string().regex(/^[0-9a-f]{64}$/), z.null());

/** Relative to the data folder. The manager removes the file after reading it. */
export const stagedBundlePath = (hash: string): string => `transfers/bundle-${hash}.gz`;

export async function stage(data: string, hash: string): Promise<null> {
  const directory = join(dataLayout(data).applications, hash);
  if (!isIntactBundle(directory)) throw new Error("it has no intact copy");
  const file = join(data, stagedBundlePath(hash));
  await mkdir(dirname(file), { recursive: true, mode: 0o700 });
  await writeFile(file, await packBundle(directory), { mode: 0o600 });
  return null;
}
