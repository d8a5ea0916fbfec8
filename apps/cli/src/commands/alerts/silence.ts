/** `redoubt alert silence`: suppresses alerts about one subject, or all alerts, for a while. */
import type { Command } from "commander";
import { administer } from "../../administration.ts";
import { CommandFailure } from "../../failure.ts";
import { print, printJson, printTable } from "../../output.ts";
import { type CommonOptions, duration, withCommonOptions } from "../shared-options.ts";

const HOUR_MS = 3_600_000;

interface AddOptions extends CommonOptions {
  readonly all: boolean;
  readonly for?: number;
  readonly reason: string;
}

export function registerSilence(parent: Command): void {
  const silence = parent.command("silence").description("suppress alerts for a while");
  withCommonOptions(silence.command("list").description("list the current silences")).action(list);
  withCommonOptions(
    silence
      .command("add")
      .description("start a silence; an incident that is still open when it ends raises its alert then")
      .argument("[subject]", 'a server, node, client or operation, or "service" for outages')
      .option("--all", "silence all alerts", false)
      .option("--for <duration>", "duration, from 1m to 30d (default: 1h)", duration)
      .requiredOption("--reason <text>", "reason shown to other users and recorded in the audit log"),
  ).action(add);
  withCommonOptions(silence.command("remove <id>").description("end a silence early")).action(end);
}

async function list({ data, json }: CommonOptions): Promise<void> {
  const all = await administer(data, ({ silences }) => silences.list.query());
  if (json) return printJson(all);
  printTable(
    ["id", "subject", "until", "by", "reason"],
    all.map(({ silenceId, about, until, by, reason }) => [silenceId, about ?? "everything", until, by, reason]),
  );
}

async function add(subject: string | undefined, options: AddOptions): Promise<void> {
  const { data, json, all, reason, for: forMs = HOUR_MS } = options;
  // A script's empty variable must not silence everything.
  if (all === (subject !== undefined)) throw new CommandFailure("specify exactly one of a subject and --all", 2);
  const added = await administer(data, ({ silences }) =>
    silences.add.mutate({ about: subject ?? null, reason, forMs }),
  );
  if (json) return printJson(added);
  print(`alerts about ${added.about ?? "everything"} are silenced until ${added.until} (ID ${added.silenceId})`);
}

async function end(id: string, { data, json }: CommonOptions): Promise<void> {
  const ended = await administer(data, async ({ silences }) => {
    const found = (await silences.list.query()).find(({ silenceId }) => silenceId === id);
    if (!found)
      throw new CommandFailure(`there is no silence ${id}, or it has expired; see redoubt alert silence list`);
    await silences.end.mutate({ silenceId: id });
    return found;
  });
  if (json) return printJson(ended);
  print(`the silence of ${ended.about ?? "everything"} has ended`);
}
