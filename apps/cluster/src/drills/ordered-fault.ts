/** The file in which a drill specifies a fault. A process of faulty.ts reads it on SIGUSR2. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

export type OrderedFault =
  | "none"
  | `clock ${"ahead" | "behind" | "fast"}`
  | `links ${"lossy" | "mute" | "cut"}`
  | `disk ${"slow" | "short" | "full" | "error" | "flip"}`;

const fileOf = (data: string, server: string): string => join(data, "drills", `${server}.fault`);

export const writeOrderedFault = (data: string, server: string, fault: OrderedFault): void =>
  writeFileSync(fileOf(data, server), fault, { mode: 0o600 });

export const readOrderedFault = (data: string, server: string): OrderedFault =>
  readFileSync(fileOf(data, server), "utf8") as OrderedFault;
