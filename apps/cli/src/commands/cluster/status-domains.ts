/** The part of `redoubt status` about the loss of whole failure domains. */
import type { Administration } from "../../administration.ts";
import { print, printTable } from "../../output.ts";

type Domains = Awaited<ReturnType<Administration["cluster"]["status"]["query"]>>["domains"];

export function printDomains({ count, toleratedNow, toleratedByDesign, groups, risks }: Domains): void {
  if (count > 1) {
    print("");
    printTable(
      ["component", "failure domains", "domain failures tolerated now", "by design"],
      Object.entries(groups).map(([name, group]) => [name, group.domains, group.toleratedNow, group.toleratedByDesign]),
    );
  }
  print(
    `\nfailure domains: ${count}; the service survives the loss of ${toleratedNow} (by design ${toleratedByDesign})`,
  );
  for (const { sentence } of risks) print(`  ${sentence}`);
}
