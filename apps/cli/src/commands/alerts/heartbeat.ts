/** `redoubt alert heartbeat`: regular requests to an outside monitor, which raises the alarm when they stop. */
import type { Command } from "commander";
import { type Administration, administer } from "../../administration.ts";
import { urlFrom } from "../../arguments/input-files.ts";
import { CommandFailure } from "../../failure.ts";
import { print, printAdvice, printJson } from "../../output.ts";
import { type CommonOptions, duration, withCommonOptions } from "../shared-options.ts";

type Status = Awaited<ReturnType<Administration["monitoring"]["heartbeat"]["query"]>>;

interface SetOptions extends CommonOptions {
  readonly urlFile?: string;
  readonly every?: number;
}

function show(status: Status, { json }: CommonOptions): void {
  if (json) printJson(status);
  else if (status === null) printAdvice("no heartbeat is configured; set one with: redoubt alert heartbeat set URL");
  else {
    print(`heartbeat to ${status.address} every ${status.intervalSeconds} s`);
    print(`last accepted: ${status.lastSentAt ?? "never"}`);
    if (status.problem !== null) print(`problem: ${status.problem}`);
  }
}

export function registerHeartbeat(parent: Command): void {
  const heartbeat = parent
    .command("heartbeat")
    .description("send heartbeats to an external monitor, so that it notices a dead cluster");
  withCommonOptions(heartbeat.command("show").description("show the heartbeat URL and the last delivery")).action(
    async (options: CommonOptions) =>
      show(await administer(options.data, ({ monitoring }) => monitoring.heartbeat.query()), options),
  );
  withCommonOptions(
    heartbeat
      .command("set [url]")
      .description("save the URL and send the first heartbeat; exits with 1 if that fails")
      .option("--url-file <file>", "file with the URL, which usually contains a token, or - for standard input")
      .option("--every <duration>", "interval, from 5s to 1h (default: 1m)", duration),
  ).action(async (url: string | undefined, options: SetOptions) => {
    const address = urlFrom(url, options.urlFile);
    const interval = options.every === undefined ? {} : { intervalSeconds: options.every / 1_000 };
    const status = await administer(options.data, ({ monitoring }) =>
      monitoring.setHeartbeat.mutate({ address, ...interval }),
    );
    show(status, options);
    if (status?.problem) throw new CommandFailure("the URL is saved, but the first heartbeat was not delivered");
  });
  withCommonOptions(heartbeat.command("off").description("stop sending heartbeats")).action(
    async (options: CommonOptions) =>
      show(await administer(options.data, ({ monitoring }) => monitoring.setHeartbeat.mutate(null)), options),
  );
}
