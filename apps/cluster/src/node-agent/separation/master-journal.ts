/** A separated master can change nothing outside its journal, so its agent acts for it before each start. */
import { existsSync, mkdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { dataLayout, JOURNAL_MARKERS } from "../../runtime/data-layout.ts";

/** Moves a journal aside if its master has found it damaged, and moves the permission for a first start into the journal. */
export function prepareMasterJournal(data: string, node: string, server: string): void {
  const layout = dataLayout(data);
  const journal = layout.journal(node, server);
  if (existsSync(join(journal, JOURNAL_MARKERS.damaged))) renameSync(journal, `${journal}.damaged-${Date.now()}`);
  if (!existsSync(layout.firstStart(server))) return;
  const marker = join(journal, JOURNAL_MARKERS.firstStart);
  mkdirSync(journal, { recursive: true, mode: 0o700 });
  // The previous process may have left a link with this name.
  rmSync(marker, { recursive: true, force: true });
  writeFileSync(marker, "", { flag: "wx", flush: true });
  rmSync(layout.firstStart(server));
}
