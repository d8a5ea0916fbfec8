/** What a drill orders a process of faulty.ts to suffer: a file that the process reads at SIGUSR2. */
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
