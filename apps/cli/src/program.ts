/** The `redoubt` command as a tree of commands, one file per subject; it is run by main.ts. */
import { Command } from "commander";
import { registerApp } from "./commands/app.ts";
import { registerAttempts } from "./commands/attempts.ts";
import { registerBackup } from "./commands/backup.ts";
import { registerBench } from "./commands/bench.ts";
import { registerClients } from "./commands/clients.ts";
import { registerCompletion } from "./commands/completion.ts";
import { registerDegree } from "./commands/degree.ts";
import { registerDetectors } from "./commands/detectors.ts";
import { registerDev } from "./commands/dev.ts";
import { registerDrill } from "./commands/drill.ts";
import { registerEffects } from "./commands/effects.ts";
import { registerHeartbeat } from "./commands/heartbeat.ts";
import { registerHosts } from "./commands/hosts.ts";
import { registerIsolate } from "./commands/isolate.ts";
import { registerMaintenance } from "./commands/maintenance.ts";
import { registerMasters } from "./commands/masters.ts";
import { registerNew } from "./commands/new.ts";
import { registerPeople } from "./commands/people.ts";
import { registerQuarantine } from "./commands/quarantine.ts";
import { registerRecords } from "./commands/records.ts";
import { registerRejuvenate } from "./commands/rejuvenate.ts";
import { registerServer } from "./commands/server.ts";
import { registerSimulate } from "./commands/simulate.ts";
import { registerState } from "./commands/state.ts";
import { registerStatus } from "./commands/status.ts";
import { registerTokens } from "./commands/tokens.ts";
import { registerUp } from "./commands/up.ts";
import { requestIdText } from "./request-id.ts";

/** Throws CommanderError instead of ending the process. */
export function buildProgram(): Command {
  const program = new Command("redoubt")
    .description("Intrusion tolerance for mission-critical services: start, watch and administer a cluster")
    .version("0.1.0")
    .showHelpAfterError("(add --help for what is right)")
    .showSuggestionAfterError()
    .configureHelp({ showGlobalOptions: true });
  for (const register of [
    registerNew,
    registerDev,
    registerUp,
    registerBackup,
    registerStatus,
    registerAttempts,
    registerApp,
    registerEffects,
    registerClients,
    registerQuarantine,
    registerHosts,
    registerPeople,
    registerTokens,
    registerRecords,
    registerState,
    registerMasters,
    registerDegree,
    registerServer,
    registerIsolate,
    registerMaintenance,
    registerHeartbeat,
    registerDetectors,
    registerRejuvenate,
    registerDrill,
    registerSimulate,
    registerBench,
    registerCompletion,
  ])
    register(program);
  inheritSettings(program);
  allowWords(program, "hosts", "list");
  checkRequestIds(program);
  return program;
}

/** A word that is none of a group's commands reaches its default command, which says so: not that there are too many of them. */
function allowWords(program: Command, group: string, defaultCommand: string): void {
  const commands = program.commands.find((command) => command.name() === group)?.commands;
  commands?.find((command) => command.name() === defaultCommand)?.allowExcessArguments();
}

/** Wherever a command takes a request, the same texts name one. */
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
