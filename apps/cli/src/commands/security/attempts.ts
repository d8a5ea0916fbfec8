/** `redoubt server violation list`: sandbox violations by application code in the workers of execution servers (ADR 0015). */
import type { Command } from "commander";
import { apiOf } from "../../administration.ts";
import { printJson, printTable, shortened } from "../../output.ts";
import { type CommonOptions, subcommand, wholeNumber } from "../shared-options.ts";

/** How many of the feed's newest events are searched for attempts. */
const EVENTS_READ = 500;

export function registerAttempts(parent: Command): void {
  const violation = parent.command("violation").description("inspect sandbox violations");
  subcommand(violation, "list", "list recent sandbox violations by application code")
    .option("--limit <n>", "maximum number of entries", wholeNumber(1), 50)
    .action(async (options: CommonOptions & { limit: number }) => {
      const { events } = await apiOf(options.data).cluster.events.query({ limit: EVENTS_READ });
      const attempts = events
        .flatMap((event) => (event.kind === "worker.attempt" ? [event] : []))
        .slice(0, options.limit);
      if (options.json) return printJson(attempts);
      printTable(
        ["at", "server", "tried", "target", "operation", "request", "seen by", "times"],
        attempts.map(({ at, server, act, target, operation, requestId, witness, count }) => [
          ...[
            at,
            server,
            act,
            target,
            operation ?? "–",
            requestId === null ? "–" : shortened(requestId),
            witness,
            count,
          ],
        ]),
      );
    });
}
