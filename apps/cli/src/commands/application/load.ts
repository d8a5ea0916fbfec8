/** `redoubt load`: lists the heaviest callers and operations, and sets their weights and rate limits. */
import {
  callerClasses,
  describeLoadPolicy,
  type LoadFigures,
  type LoadPolicy,
  type LoadScope,
  loadScopes,
} from "@redoubt/shared";
import { Argument, type Command, InvalidArgumentError } from "commander";
import { apiOf } from "../../administration.ts";
import { note, print, printJson, printTable } from "../../output.ts";
import { type CommonOptions, rate, subcommand } from "../shared-options.ts";

type ChangeOptions = CommonOptions & Pick<LoadPolicy, "weight" | "rate"> & { readonly reason?: string };

function weight(text: string): number {
  if (!/^\d+(\.\d+)?$/.test(text)) throw new InvalidArgumentError("expected a number, such as 4 or 0.5");
  return Number(text);
}

const withSubject = (command: Command): Command =>
  command
    .addArgument(new Argument("<scope>", "what the name stands for").choices(loadScopes))
    .argument("<name>", `a client, user:ID, anonymous:ADDRESS, an operation, or a class: ${callerClasses.join(", ")}`)
    .option("--reason <text>", "reason to record in the audit log");

function printFigures(scope: LoadScope, rows: readonly LoadFigures[]): void {
  if (rows.length === 0) return;
  printTable(
    [scope, "cost/s", "requests/s", "refused/s", "waiting", "held back"],
    rows.map(({ name, costPerSecond, requestsPerSecond, refusedPerSecond, waiting, heldBackSeconds }) => [
      name,
      ...[costPerSecond, requestsPerSecond, refusedPerSecond].map((each) => each.toFixed(1)),
      waiting,
      heldBackSeconds > 0 ? `for ${heldBackSeconds} s` : "–",
    ]),
  );
  print("");
}

export function registerLoad(program: Command): void {
  const load = program.command("load").description("see the heaviest callers, and set weights and rate limits");
  subcommand(
    load,
    "show",
    "list the classes and the heaviest callers and operations, with their rates over five seconds",
  ).action(async (options: CommonOptions) => {
    const view = await apiOf(options.data).load.show.query();
    if (options.json) return printJson(view);
    const { usage, passwords, policies } = view;
    if (!usage) note("no traffic regulator is reporting its load");
    printFigures("class", usage?.classes ?? []);
    printFigures("caller", usage?.callers ?? []);
    printFigures("operation", usage?.operations ?? []);
    if (passwords?.waiting)
      print(`${passwords.waiting} password checks are waiting, the most from ${passwords.addresses.join(", ")}`);
    if (policies.length === 0) print("no weight or rate limit is set");
    for (const policy of policies) print(`${policy.scope} ${policy.name}: ${describeLoadPolicy(policy)}`);
  });
  withSubject(subcommand(load, "set", "replace the weight and rate limit of a caller, a class or an operation"))
    .option("--weight <number>", "its share of a busy cluster, from 0.01 to 100", weight)
    .option("--rate <requests/time>", "refuse its requests beyond this rate, such as 100/10s", rate)
    .action(async (scope: LoadScope, name: string, options: ChangeOptions) => {
      const values = { weight: options.weight, rate: options.rate, reason: options.reason };
      const policy = await apiOf(options.data).load.set.mutate({ scope, name, ...values });
      if (options.json) return printJson(policy);
      print(`${scope} ${policy.name}: ${describeLoadPolicy(policy)}`);
      if (policy.replaced) print(`this replaces: ${describeLoadPolicy(policy.replaced)}`);
    });
  withSubject(subcommand(load, "remove", "restore the default weight and remove the rate limit")).action(
    async (scope: LoadScope, name: string, { data, json, reason }: ChangeOptions) => {
      const removed = await apiOf(data).load.remove.mutate({ scope, name, reason });
      if (json) printJson(removed);
      else print(`${scope} ${removed.name} has the default weight and no rate limit`);
    },
  );
}
