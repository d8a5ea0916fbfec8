/** The part of `redoubt status` about disks, certificates, databases and what is wrong with them. */
import type { Administration } from "../../administration.ts";
import { print, printAdvice, printTable } from "../../output.ts";

type Health = Awaited<ReturnType<Administration["cluster"]["status"]["query"]>>["health"];

const MIB = 1024 * 1024;
const size = (bytes: number): string =>
  bytes < 1024 * MIB ? `${Math.floor(bytes / MIB)} MiB` : `${(bytes / 1024 / MIB).toFixed(1)} GiB`;

export function printHealth({ state, findings, disks, certificates, databases }: Health): void {
  print("");
  printTable(
    ["resource", "state", "details"],
    [
      ...disks.map((disk) => [
        `disk ${disk.path}`,
        disk.state,
        `${size(disk.freeBytes)} of ${size(disk.sizeBytes)} free`,
      ]),
      ...certificates.map((each) => [`certificate ${each.name}`, each.state, `valid until ${each.expiresAt}`]),
      ...databases.map(({ name, problem }) => [`database ${name}`, problem === null ? "ok" : "down", ""]),
    ],
  );
  printAdvice(`\nhealth: ${state}${state === "ok" ? "" : " (redoubt status --check lists every problem)"}`);
  for (const { level, title, detail } of findings)
    printAdvice(`  ${level === "warning" ? "warning: " : ""}${title}: ${detail}`);
}
