/** `redoubt join`: makes this host a node of a cluster that runs elsewhere. */
import { createReadStream } from "node:fs";
import { decodeTextFile } from "@redoubt/shared";
import type { Command } from "commander";
import { CommandFailure } from "../../failure.ts";
import { stayWithoutReader } from "../../output.ts";
import { type CommonOptions, withCommonOptions, withPostgres } from "../shared-options.ts";
import { type AddressOptions, withAddressOptions } from "./host-options.ts";
import { type JoinedStatus, presentJoined } from "./joined-status.ts";
import { launch, untilInterrupted, whenInterrupted } from "./up.ts";

const TOKEN_FILE_BYTES_MAX = 4_096;

interface JoinOptions extends CommonOptions, AddressOptions {
  readonly tokenFile?: string;
  readonly postgres?: string;
  readonly detach: boolean;
  readonly debug: boolean;
}

async function readToken(file: string): Promise<string> {
  let bytes = Buffer.alloc(0);
  try {
    for await (const piece of file === "-" ? process.stdin : createReadStream(file)) {
      bytes = Buffer.concat([bytes, piece as Buffer]);
      if (bytes.length > TOKEN_FILE_BYTES_MAX) break;
    }
    return decodeTextFile(bytes).slice(0, TOKEN_FILE_BYTES_MAX).replaceAll("\0", " ");
  } catch (error) {
    throw new CommandFailure(`--token-file: ${file} cannot be read (${(error as Error).message})`, 2);
  }
}

async function join(manager: string, options: JoinOptions): Promise<void> {
  const { data, address, bind, debug, tokenFile } = options;
  const token = tokenFile === undefined ? undefined : await readToken(tokenFile);
  stayWithoutReader();
  const interrupted = whenInterrupted();
  const request = { command: "join", data, debug, manager, options: { address, bind } };
  const { joined } = (await launch(request, interrupted, { ...options, joinToken: token })) as { joined: JoinedStatus };
  presentJoined(joined, options.json);
  if (!options.detach) await untilInterrupted(options, interrupted);
}

export function registerJoin(program: Command): void {
  withCommonOptions(
    withPostgres(withAddressOptions(program.command("join")))
      .description("make this host a node of a cluster, and start its agent")
      .argument("<host:port>", "the manager's join address, which redoubt node invite prints")
      .option("--token-file <file>", "file with the token of redoubt node invite, or - for standard input")
      .option("--detach", "return when the node is up and leave it running in the background", false)
      .option("--debug", "enable debug logging", false)
      .addHelpText("after", "\nAfterwards, redoubt up, down and status work in this data folder."),
  ).action(join);
}
