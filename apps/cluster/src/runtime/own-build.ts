/** Identifies the installed build of Redoubt. */
import { createHash } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { PRODUCT_VERSION } from "@redoubt/shared";
import { SERVER_ENTRY } from "./data-layout.ts";

/** Depends on the programs' contents, not on their location. */
export function ownBuild(): string {
  const folder = dirname(join(import.meta.dirname, "..", SERVER_ENTRY));
  const hash = createHash("sha256");
  for (const name of readdirSync(folder).sort())
    if (name.endsWith(".cjs")) hash.update(name).update(readFileSync(join(folder, name)));
  return hash.digest("hex");
}

/** Such as `0.4.0+3f2a9c1d`. Several builds have the same version number. */
export function ownVersion(): string {
  try {
    return `${PRODUCT_VERSION}+${ownBuild().slice(0, 8)}`;
  } catch {
    // The programs are not bundled, or are being replaced.
    return PRODUCT_VERSION;
  }
}
