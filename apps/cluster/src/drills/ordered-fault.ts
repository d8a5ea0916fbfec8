/** The file in which a drill specifies a fault. A process of faulty.ts reads it on SIGUSR2. */
import { chmodSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

export type OrderedFault =
  | "none"
  | `clock ${"ahead" | "behind" | "fast"}`
  | `links ${"lossy" | "mute" | "cut"}`
  | `disk ${"slow" | "short" | "full" | "error" | "flip"}`;

const fileOf = (data: string, server: string): string => join(data, "drills", `${server}.fault`);

export function writeOrderedFault(data: string, server: string, fault: OrderedFault): void {
  writeFileSync(fileOf(data, server), fault);
  // The server may run as another user. The folder is closed to everyone else.
  chmodSync(fileOf(data, server), 0o644);
}

export const readOrderedFault = (data: string, server: string): OrderedFault =>
  readFileSync(fileOf(data, server), "utf8") as OrderedFault;
