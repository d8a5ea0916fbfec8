/** `redoubt data changes`: prints verified changes as JSON Lines, from a cursor on. */
import { once } from "node:events";
import { setTimeout as pause } from "node:timers/promises";
import { TRPCClientError } from "@trpc/client";
import type { Command } from "commander";
import { type Administration, administer } from "../../administration.ts";
import { CommandFailure } from "../../failure.ts";
import { note } from "../../output.ts";
import { type CommonOptions, subcommand } from "../shared-options.ts";

interface ChangesOptions extends CommonOptions {
  readonly cursor?: string;
  readonly follow: boolean;
  readonly type?: string[];
  readonly unmask: boolean;
  readonly reason: string;
}

const POLL_MS = 500;
const RETRY_MS = 2_000;

export function registerChanges(data: Command): void {
  subcommand(data, "changes", "print verified changes as JSON Lines, one request per line (audited)")
    .option("--cursor <cursor>", "start after this line or export; default: the beginning of history")
    .option("--follow", "keep printing new changes", false)
    .option("--type <type...>", "only objects of these types")
    .option("--unmask", "include sensitive and confidential fields", false)
    .option("--reason <text>", "reason to record in the audit log", "requested from the command line")
    .action((options: ChangesOptions) => administer(options.data, (api) => printChanges(api, options)));
}

/** "UNREACHABLE" if the manager gave no answer. */
const codeOf = (error: unknown): string | undefined =>
  error instanceof TRPCClientError ? ((error.data as { code?: string } | null)?.code ?? "UNREACHABLE") : undefined;

async function printChanges({ history }: Administration, options: ChangesOptions): Promise<void> {
  const { follow, type: types, unmask, reason } = options;
  const open = () => history.openFeed.mutate({ types, unmask, reason });
  const opened = await open();
  // A copy that began at the horizon would silently lack the older objects.
  if (options.cursor === undefined && opened.droppedBefore !== null)
    throw new CommandFailure(
      `retention has dropped the history before ${opened.droppedBefore}; start from the cursor of redoubt data export, or with --cursor ${opened.start} from the oldest change`,
    );
  let feed: string | undefined = opened.feed;
  let cursor = options.cursor ?? opened.start;
  for (let isFailing = false; ;) {
    try {
      feed ??= (await open()).feed;
      const page = await history.feed.query({ feed, cursor });
      const lines = page.changes.map((change) => `${JSON.stringify(change)}\n`).join("");
      if (lines !== "" && !process.stdout.write(lines)) await once(process.stdout, "drain");
      [cursor, isFailing] = [page.cursor, false];
      if (page.isAtEnd && !follow) return note(`continue with --cursor ${cursor}`);
      if (page.isAtEnd) await pause(POLL_MS);
    } catch (error) {
      const code = codeOf(error);
      if (code === "NOT_FOUND" && feed !== undefined) {
        feed = undefined;
        continue;
      }
      if (!follow || (code !== "UNREACHABLE" && code !== "SERVICE_UNAVAILABLE")) throw error;
      if (!isFailing) note(`the cluster does not answer; retrying from cursor ${cursor}`);
      isFailing = true;
      await pause(RETRY_MS);
    }
  }
}
