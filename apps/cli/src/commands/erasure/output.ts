/** Prints previews and receipts of erasures. */
import { formatDuration } from "@redoubt/shared";
import type { Administration } from "../../administration.ts";
import { print, printAdvice, printTable } from "../../output.ts";

type Erasures = Administration["erasures"];
export type Preview = Awaited<ReturnType<Erasures["preview"]["mutate"]>>;
export type Erasure = Awaited<ReturnType<Erasures["show"]["query"]>>;
type Waiting = Awaited<ReturnType<Erasures["waiting"]["query"]>>;

const COPY_KINDS = { backup: "backup", archive: "retention archive", capture: "capture of a server" } as const;

function printCounts({
  versions,
  requests,
  effects,
  others,
}: Pick<Preview, "versions" | "requests" | "effects" | "others">): void {
  const counts = {
    "versions, including index entries": versions,
    "inputs and replies of requests": requests,
    "delivered effects": effects,
    ...others,
  };
  for (const [what, count] of Object.entries(counts)) if (count > 0) print(`  ${what}: ${count}`);
}

function printObjects({ objects, objectCount }: Pick<Preview, "objects" | "objectCount">): void {
  for (const { object, through } of objects) print(`  ${object}, version${through === 1 ? " 1" : `s 1 to ${through}`}`);
  if (objectCount > objects.length) print(`  and ${objectCount - objects.length} more objects`);
}

function printCopies(copies: Preview["copies"]): void {
  print(
    `\nStill in these files, until you delete them:${copies.length === 0 ? " none that the cluster knows of" : ""}`,
  );
  for (const { kind, name, at } of copies) print(`  ${COPY_KINDS[kind]} ${name}${at === null ? "" : ` (${at})`}`);
}

export function printPreview(preview: Preview): void {
  const { title, objectCount, kept, keptCount, isPartial } = preview;
  print(objectCount === 0 ? "There is nothing to erase." : `${title}\n\nGoes${isPartial ? ", at least" : ""}:`);
  printCounts(preview);
  printObjects(preview);
  if (objectCount + keptCount > 0) print("\nStays:");
  if (objectCount > 0) print("  The names and numbers of the versions, and who wrote them and when.");
  for (const { object, text } of kept) print(`  ${object}: ${text}`);
  if (keptCount > kept.length) print(`  and ${keptCount - kept.length} more objects`);
  if (objectCount > 0) printCopies(preview.copies);
  if (preview.hasMore) print("\nThere are more objects than one erasure takes. Repeat the command afterwards.");
}

export function printErasure(erasure: Erasure): void {
  const { id, title, state, requestedBy, requestedAt, reason, approvedBy, notice, progress, receipt } = erasure;
  print(`Erasure ${id} (${state}): ${title}`);
  print(`Asked by ${requestedBy} at ${requestedAt}: ${reason}`);
  if (approvedBy !== null) print(`Approved by ${approvedBy}`);
  for (const line of [progress, notice]) if (line !== null) printAdvice(line);
  printObjects(erasure);
  if (receipt) {
    const { slot, confirmedBy, sharedWith, undelivered } = receipt;
    print(`\nErased${sharedWith > 0 ? `, together with ${sharedWith} other erasures` : ""}:`);
    printCounts(receipt);
    print(`Decided in slot ${slot}, and confirmed at ${erasure.finishedAt} by ${confirmedBy.join(", ")}`);
    print("The newest version of each object stays, and so does who wrote the erased ones and when.");
    if (undelivered > 0) printAdvice("Undelivered effects stay until their delivery. See: redoubt erasure waiting");
  }
  if (receipt || state === "awaiting-approval") printCopies(erasure.copies);
  if (state === "awaiting-approval")
    printAdvice(`\nA second person must approve it: redoubt approval approve erasure-${id} --reason TEXT`);
}

export function printWaiting({ delayMs, passEveryMs, since, total, deletions, problem }: Waiting): void {
  print(
    delayMs === null
      ? "Deleted objects are erased only on request, because erasureDelayMs is 0."
      : `Deleted objects are due after ${formatDuration(delayMs)}, and erased within another ${formatDuration(passEveryMs ?? 0)}.`,
  );
  printAdvice(`For deletions before ${since}, see: redoubt erasure run --deleted --dry-run\n`);
  printTable(
    ["object", "deleted", "by", "due", "kept"],
    deletions.map((each) => [
      each.object,
      each.deletedAt ?? "–",
      each.deletedBy || "–",
      each.dueAt ?? "on request",
      each.kept?.text ?? "",
    ]),
  );
  if (total > deletions.length) print(`${total} objects are waiting in all.`);
  if (problem !== null) print(`problem: ${problem}`);
}
