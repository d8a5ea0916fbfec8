/** `redoubt degree failures|automatic`: failure statistics, and automatic scaling based on them. */
import type { ServerComponent } from "@redoubt/shared";
import type { Command } from "commander";
import { administer } from "../../administration.ts";
import { CommandFailure } from "../../failure.ts";
import { print, printJson, printTable } from "../../output.ts";
import { componentArgument } from "./component-argument.ts";
import { type CommonOptions, wholeNumber, withCommonOptions } from "../shared-options.ts";

const HOUR_MS = 3_600_000;

interface AutomaticOptions extends CommonOptions {
  readonly faultsMax?: number;
  readonly off?: boolean;
}

export function registerFailures(degree: Command): void {
  withCommonOptions(
    degree
      .command("failures")
      .description("show failures by component, node and cause; recommended degrees are based on these"),
  ).action(async (options: CommonOptions) => {
    const statistics = await administer(options.data, ({ degrees }) => degrees.failures.query());
    if (options.json) return printJson(statistics);
    if (statistics.failures.length === 0) return print(`no failures in the last ${statistics.days} days`);
    printTable(
      ["component", "node", "cause", "failures", "hours between", "last"],
      statistics.failures.map(({ component, node, cause, count, meanBetweenMs, lastAt }) => [
        ...[component, node, cause, count],
        ...[meanBetweenMs === null ? "–" : (meanBetweenMs / HOUR_MS).toFixed(1), lastAt],
      ]),
    );
  });
  withCommonOptions(
    degree
      .command("automatic")
      .addArgument(componentArgument())
      .description("turn automatic scaling on or off; when on, the manager raises the degree to the recommended one")
      .option("--faults-max <n>", "turn it on, and scale up to at most this many tolerated faults", wholeNumber(1))
      .option("--off", "turn automatic scaling off"),
  ).action(async (component: ServerComponent, { data, json, faultsMax, off = false }: AutomaticOptions) => {
    if ((faultsMax === undefined) !== off)
      throw new CommandFailure("specify exactly one of --faults-max N and --off", 2);
    const order = { component, faultsMax: faultsMax ?? null };
    await administer(data, ({ degrees }) => degrees.automate.mutate(order));
    if (json) printJson(order);
    else
      print(
        `${component}: ${off ? "automatic scaling is off" : `automatic scaling is on, up to ${faultsMax} faults tolerated`}`,
      );
  });
}
