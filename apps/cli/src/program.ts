/** Builds the `redoubt` command tree from the folders in `commands/`. main.ts runs it. */
import { DATA_FORMAT, PRODUCT_VERSION } from "@redoubt/shared";
import { type Command, CommanderError } from "commander";
import { guardPaths } from "./arguments/paths.ts";
import { RootCommand } from "./arguments/root-command.ts";
import { registerClients } from "./commands/access/clients.ts";
import { registerEndUsers } from "./commands/access/end-users.ts";
import { registerPeople } from "./commands/access/people.ts";
import { registerTokens } from "./commands/access/tokens.ts";
import { registerChannel } from "./commands/alerts/channel.ts";
import { registerHeartbeat } from "./commands/alerts/heartbeat.ts";
import { registerMaintenance } from "./commands/alerts/maintenance.ts";
import { registerSilence } from "./commands/alerts/silence.ts";
import { registerSubscription } from "./commands/alerts/subscription.ts";
import { registerApp } from "./commands/application/app.ts";
import { registerDev } from "./commands/application/dev.ts";
import { registerEffects } from "./commands/application/effects.ts";
import { registerLoad } from "./commands/application/load.ts";
import { registerNew } from "./commands/application/new.ts";
import { registerBackup, registerDatabase } from "./commands/cluster/backup.ts";
import { registerRequest } from "./commands/records/request.ts";
import { registerAudit } from "./commands/security/audit.ts";
import { registerRotate } from "./commands/security/rotate.ts";
import { registerConfig } from "./commands/cluster/config.ts";
import { registerDegree } from "./commands/cluster/degree.ts";
import { registerJob } from "./commands/cluster/job.ts";
import { registerJoin } from "./commands/cluster/join.ts";
import { registerMasters } from "./commands/cluster/masters.ts";
import { registerNode } from "./commands/cluster/node.ts";
import { registerRejuvenate } from "./commands/cluster/rejuvenate.ts";
import { registerRetention } from "./commands/cluster/retention.ts";
import { registerServer } from "./commands/cluster/server.ts";
import { registerAgents, registerStatus } from "./commands/cluster/status.ts";
import { registerUp } from "./commands/cluster/up.ts";
import { registerData } from "./commands/data/data.ts";
import { registerErasure } from "./commands/erasure/erasure.ts";
import { registerHistory } from "./commands/history/history.ts";
import { registerIncidents, registerLog } from "./commands/records/records.ts";
import { registerRepair } from "./commands/records/repair.ts";
import { registerState } from "./commands/records/state.ts";
import { registerAttempts } from "./commands/security/attempts.ts";
import { registerConvictions } from "./commands/security/convictions.ts";
import { registerDetectors } from "./commands/security/detectors.ts";
import { registerHosts } from "./commands/security/hosts.ts";
import { registerIsolate } from "./commands/security/isolate.ts";
import { registerApproval } from "./commands/security/approval.ts";
import { registerQuarantine } from "./commands/security/quarantine.ts";
import { registerRule } from "./commands/security/rule.ts";
import { registerSignatures, registerSwitches } from "./commands/security/signatures.ts";
import { registerBench } from "./commands/tools/bench.ts";
import { registerCompletion } from "./commands/tools/completion.ts";
import { registerDrill } from "./commands/tools/drill.ts";
import { registerSimulate } from "./commands/tools/simulate.ts";
import { note, print } from "./output.ts";
import { addRemoteOptions } from "./remote/options.ts";
import { requestIdText } from "./request-id.ts";

type Register = (parent: Command) => unknown;

const noun =
  (name: string, description: string): Register =>
  (parent) =>
    parent.command(name).description(description);

/** Adds commands below the one that `first` registers. */
const nested =
  (first: Register, ...children: Register[]): Register =>
  (parent) => {
    first(parent);
    for (const register of children) register(parent.commands.at(-1) as Command);
  };

/** By their headings in the help. */
const COMMANDS: Readonly<Record<string, readonly Register[]>> = {
  "Start and stop": [registerNew, registerDev, registerUp, registerJoin, registerStatus],
  Cluster: [
    nested(registerNode, registerAgents, registerMaintenance),
    nested(
      registerServer,
      registerRejuvenate,
      registerIsolate,
      registerConvictions,
      registerAttempts,
      registerDatabase,
    ),
    registerDegree,
    registerConfig,
    registerBackup,
    registerJob,
  ],
  Application: [
    registerApp,
    registerEffects,
    registerLoad,
    nested(registerRequest, registerLog),
    nested(registerState, registerMasters),
    nested(registerHistory, registerRetention),
    registerData,
    registerRepair,
    registerErasure,
  ],
  Defence: [
    nested(registerQuarantine, registerSwitches),
    registerApproval,
    registerHosts,
    registerRule,
    registerSignatures,
  ],
  Monitoring: [
    nested(noun("incident", "list incidents, and connect intrusion detectors"), registerIncidents, registerDetectors),
    nested(
      noun("alert", "manage subscriptions, channels, silences and the heartbeat"),
      registerSubscription,
      registerChannel,
      registerSilence,
      registerHeartbeat,
    ),
  ],
  Access: [
    registerClients,
    registerEndUsers,
    registerPeople,
    registerTokens,
    nested(noun("secret", "rotate the cluster's keys and certificates"), registerRotate),
    registerAudit,
  ],
  Tools: [
    nested(
      noun("test", "run attack drills, simulations and benchmarks"),
      registerDrill,
      registerSimulate,
      registerBench,
    ),
    registerCompletion,
  ],
};

const CONVENTIONS = `
Most nouns take the verbs list, show, add and remove. A command waits for its
result unless you give --no-wait. Durations look like 90s, 6h or 7d.`;

/** Scripts read the version alone from standard output. */
function printVersion(): never {
  print(PRODUCT_VERSION);
  note(`data format ${DATA_FORMAT}`);
  throw new CommanderError(0, "commander.version", PRODUCT_VERSION);
}

/** Throws CommanderError instead of exiting. */
export function buildProgram(): Command {
  const program = new RootCommand("redoubt")
    .description("Start, monitor and administer an intrusion-tolerant Redoubt cluster")
    .option("-V, --version", "print the version, and the data format on standard error")
    .on("option:version", printVersion)
    .showHelpAfterError("(add --help for usage)")
    .showSuggestionAfterError()
    .configureHelp({ showGlobalOptions: true });
  for (const [heading, commands] of Object.entries(COMMANDS)) {
    program.commandsGroup(`${heading}:`);
    for (const register of commands) register(program);
  }
  program.helpCommand("help [command]", "show the help of a command").addHelpText("after", CONVENTIONS);
  addRemoteOptions(program);
  inheritSettings(program);
  allowWords(program, "block", "list");
  allowWords(program, "signature", "list");
  program.configureHelp({ subcommandTerm: (command) => command.name() });
  checkRequestIds(program);
  guardPaths(program);
  return program;
}

/**
 * Passes an unknown subcommand to the group's default command, which reports it as unknown instead of as an excess
 * argument.
 */
function allowWords(program: Command, group: string, defaultCommand: string): void {
  const parent = program.commands.find((command) => command.name() === group);
  const child = parent?.commands.find((command) => command.name() === defaultCommand);
  child?.allowExcessArguments().hook("preAction", ({ args: [word] }) => {
    const names = parent?.commands.map((command) => command.name()).join(", ");
    if (word !== undefined) parent?.error(`error: unknown command '${word}': one of ${names} expected`);
  });
}

/** Gives every request ID argument the same parser. */
function checkRequestIds(command: Command): void {
  for (const argument of command.registeredArguments) {
    if (argument.name() !== "requestId") continue;
    // Commander leaves it to the parser of a variadic argument to collect the values.
    if (argument.variadic) argument.argParser((text, previous: string[] = []) => [...previous, requestIdText(text)]);
    else argument.argParser(requestIdText);
  }
  for (const child of command.commands) checkRequestIds(child);
}

function inheritSettings(command: Command): void {
  command.exitOverride();
  for (const child of command.commands) {
    child.copyInheritedSettings(command);
    inheritSettings(child);
  }
}
