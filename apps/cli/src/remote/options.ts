/** `--url`, `--token-file` and `--ca-file`: they direct an administrative command to a cluster on other machines. */
import { type Command, Option } from "commander";
import { readEnvironment } from "../env.ts";
import { CommandFailure } from "../failure.ts";

export const REMOTE_FLAGS = ["--url", "--token-file", "--ca-file"];

/** They work on the files and processes of the machine that they run on. */
const HOST_COMMANDS = ["up", "down", "dev", "join", "restore", "backup create", "backup verify"];
/** Of those, the ones that act on no existing cluster, so that REDOUBT_API_URL cannot mislead their user. */
const UNAMBIGUOUS = ["dev", "join", "backup verify"];

/** From flags and the environment. Without a URL, the data folder locates the cluster. */
export interface Connection {
  readonly url?: string | undefined;
  readonly token?: string | undefined;
  readonly tokenFile?: string | undefined;
  readonly caFile?: string | undefined;
}

let connection: Connection = {};

/** Of the command that is running. */
export const currentConnection = (): Connection => connection;

export function addRemoteOptions(command: Command, path = ""): void {
  for (const child of command.commands) addRemoteOptions(child, `${path} ${child.name()}`.trim());
  if (command.commands.length > 0 || !command.options.some(({ long }) => long === "--data")) return;
  if (HOST_COMMANDS.includes(path)) keepOnHost(command, path);
  else allowRemote(command);
}

function allowRemote(command: Command): void {
  command
    .option("--url <url>", "HTTPS address of a remote cluster; several with commas (environment: REDOUBT_API_URL)")
    .option("--token-file <file>", "file that contains an API token (environment: REDOUBT_API_TOKEN_FILE)")
    .option("--ca-file <file>", "certificate of the authority to trust for --url (environment: REDOUBT_CA_FILE)")
    .hook("preAction", () => {
      const { apiUrl, apiToken, apiTokenFile, caFile } = readEnvironment();
      const flags = command.opts<Connection>();
      if (flags.url !== undefined && isDataGiven(command))
        throw new CommandFailure("--url and --data name two clusters; give only one of them", 2);
      // --data overrides the URL in the environment, and with it the token that belongs to that URL.
      const isOverridden = apiUrl !== undefined && isDataGiven(command);
      const inherited = isOverridden ? {} : { url: apiUrl, token: apiToken, tokenFile: apiTokenFile };
      connection = {
        url: flags.url ?? inherited.url,
        token: inherited.token,
        tokenFile: flags.tokenFile ?? inherited.tokenFile,
        caFile: flags.caFile ?? caFile,
      };
      if (connection.url === undefined && flags.caFile !== undefined)
        throw new CommandFailure("--ca-file needs --url", 2);
    });
}

function keepOnHost(command: Command, path: string): void {
  const added = REMOTE_FLAGS.filter((flag) => command.options.every(({ long }) => long !== flag));
  const hidden = added.map((flag) => new Option(`${flag} <value>`).hideHelp());
  for (const option of hidden) command.addOption(option);
  command.hook("preAction", () => {
    connection = {};
    const refusal = `${path} works on a host's own files and processes, so it cannot be used remotely; run it on that host`;
    if (hidden.some((option) => command.getOptionValue(option.attributeName()) !== undefined))
      throw new CommandFailure(refusal, 2);
    if (readEnvironment().apiUrl !== undefined && !isDataGiven(command) && !UNAMBIGUOUS.includes(path))
      throw new CommandFailure(`REDOUBT_API_URL is set, but ${refusal}. For a cluster on this machine, give --data`, 2);
  });
}

const isDataGiven = (command: Command): boolean => command.getOptionValueSource("data") === "cli";
