/** `redoubt secret rotate`: replaces the cluster's secrets while it serves. */
import { setTimeout as pause } from "node:timers/promises";
import type { Command } from "commander";
import { type Administration, apiOf } from "../../administration.ts";
import { CommandFailure } from "../../failure.ts";
import { note, print, printAdvice, printJson } from "../../output.ts";
import { type CommonOptions, duration, subcommand } from "../shared-options.ts";

type Status = Awaited<ReturnType<Administration["rotation"]["show"]["query"]>>;
type Secrets = Parameters<Administration["rotation"]["start"]["mutate"]>[0]["secrets"];

interface StartOptions extends CommonOptions {
  readonly reason?: string;
  readonly wait: boolean;
  readonly timeout?: number;
}

const POLL_MS = 500;
const WAIT_MS = 10 * 60_000;
const COMMANDS: readonly (readonly [Secrets, string])[] = [
  ["all", "replace every secret that Redoubt can replace, and list the others"],
  ["authority", "replace the certificate authority, all certificates and the node keys"],
  ["user-key", "replace the user key; end users log in again with their passwords"],
  ["access", "replace the administration token and the console's keys, and revoke API tokens and sessions"],
  ["alert-key", "replace the key that signs alert webhooks"],
];

export function registerRotate(parent: Command): void {
  const rotate = parent.command("rotate").description("replace the cluster's secrets while it serves");
  for (const [secrets, description] of COMMANDS)
    subcommand(rotate, secrets, description)
      .option("--reason <text>", "reason to record in the audit log")
      .option("--timeout <duration>", "how long to wait for the end (default: 10m)", duration)
      .option("--no-wait", "return once it has started")
      .action(async (options: StartOptions) => {
        const { reason } = options;
        const started = await apiOf(options.data).rotation.start.mutate({ secrets, ...(reason && { reason }) });
        show(options.wait ? await awaitEnd(started, options) : started, options);
      });
  subcommand(parent, "show", "show the running or last rotation, and what it leaves to you").action(
    async (options: CommonOptions) => show(await apiOf(options.data).rotation.show.query(), options),
  );
}

/** The manager restarts and the administration token changes meanwhile, so each poll connects anew. */
async function awaitEnd(started: Status, { data, timeout = WAIT_MS }: StartOptions): Promise<Status> {
  const endsAt = performance.now() + timeout;
  let [status, shown, problem] = [started, "", ""];
  while (status.rotation?.phase !== "done") {
    const progress = `${status.rotation?.phase}: ${status.rotation?.detail}`;
    if (progress !== shown) note(progress);
    shown = progress;
    if (performance.now() > endsAt)
      throw new CommandFailure(
        `the rotation is not complete (${problem || progress}). It continues; follow it with: redoubt secret show`,
      );
    await pause(POLL_MS);
    try {
      status = await apiOf(data).rotation.show.query();
      problem = "";
    } catch (error) {
      problem = (error as Error).message;
    }
  }
  return status;
}

function show(status: Status, { json }: CommonOptions): void {
  const { rotation, lockedOut, notReplaced } = status;
  if (json) printJson(status);
  else if (!rotation) print("No secret has been rotated.");
  else {
    const { phase, detail, endedAt, startedBy, effects } = rotation;
    const tasks = (list: Status["lockedOut"]): string[] => list.map(({ subject, action }) => `${subject}: ${action}`);
    print(`Rotation by ${startedBy}: ${endedAt ? `completed at ${endedAt}` : `in the phase ${phase}, ${detail}`}`);
    printList(endedAt ? "Replaced:" : "Being replaced:", effects);
    printList("Locked out, because they were down:", tasks(lockedOut));
    printList("Not replaced (see docs/security/rotation.md#what-you-must-replace):", tasks(notReplaced));
  }
}

function printList(title: string, lines: readonly string[]): void {
  if (lines.length === 0) return;
  print("");
  printAdvice(title);
  for (const line of lines) printAdvice(`  - ${line}`);
}
