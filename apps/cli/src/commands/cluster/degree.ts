/** `redoubt degree`: shows and changes replication degrees. Every change is planned before it is applied. */
import { formatBytes, formatDuration, type ServerComponent } from "@redoubt/shared";
import type { Command } from "commander";
import { type Administration, administer } from "../../administration.ts";
import { applyPlan } from "../../apply-plan.ts";
import { CommandFailure } from "../../failure.ts";
import { follow, watchProgress } from "../../long-actions.ts";
import { note, print, printJson, printTable } from "../../output.ts";
import { type CommonOptions, wholeNumber, withCommonOptions } from "../shared-options.ts";
import { componentArgument } from "./component-argument.ts";
import { registerFailures } from "./degree-failures.ts";

interface TargetOptions extends CommonOptions {
  readonly faults?: number;
  readonly count?: number;
}

const withTarget = (command: Command): Command =>
  withCommonOptions(
    command
      .option("--faults <n>", "number of faults to tolerate", wholeNumber(0))
      .option("--count <n>", "number of servers; 3, 5, 7 … for replicas and masters", wholeNumber(0)),
  );

export function registerDegree(program: Command): void {
  const degree = program
    .command("degree")
    .description("show and change replication degrees (the number of servers per component)");
  withCommonOptions(
    degree.command("show").description("show each component's desired and live servers and its fault tolerance"),
  ).action(async (options: CommonOptions) => {
    const degrees = await administer(options.data, (administration) => administration.degrees.list.query());
    if (options.json) return printJson(degrees);
    printTable(
      ["component", "wanted", "live", "quorum", "faults tolerated now", "by design", "recommended", "decided by"],
      degrees.map((entry) => [
        entry.component,
        entry.wanted,
        entry.live,
        entry.quorum,
        entry.faultsToleratedNow,
        entry.faultsToleratedByDesign,
        entry.recommended?.faults ?? "",
        entry.decidedBy.name,
      ]),
    );
    for (const { component: name, change } of degrees)
      if (change?.state === "running" || change?.state === "failed")
        print(`${name}: change ${change.changeId} to ${change.wanted}, ${change.state}: ${change.detail}`);
    for (const server of degrees.flatMap(({ down }) => down))
      note(`${server} is down; if it will not come back, run: redoubt server replace ${server}`);
    for (const { component: name, recommended, faultsToleratedByDesign } of degrees)
      if (recommended && recommended.faults > faultsToleratedByDesign) note(`${name}: ${recommended.sentence}`);
  });
  registerFailures(degree);
  withTarget(
    degree.command("plan").addArgument(componentArgument()).description("preview a change without applying it"),
  ).action(async (name: ServerComponent, options: TargetOptions) => {
    const target = targetOf(options);
    const plan = await administer(options.data, (administration) => planFor(administration, name, target));
    if (options.json) return printJson(plan);
    printPlan(plan);
  });
  withTarget(
    degree
      .command("apply")
      .addArgument(componentArgument())
      .description("apply a change and wait until the desired number of servers is live")
      .option("--no-wait", "return once the change has started"),
  ).action(async (name: ServerComponent, options: TargetOptions & { readonly wait: boolean }) => {
    const target = targetOf(options);
    const result = await administer(options.data, async (administration) => {
      const plan = await planFor(administration, name, target);
      const [blocker] = plan.blockers;
      if (blocker) throw new CommandFailure(`${blocker.sentence} ${blocker.remedy}`);
      if (!options.json) printPlan(plan);
      const change = await applyPlan(administration.degrees, plan);
      if (!options.wait) note("the change has started; follow it with: redoubt job list");
      return options.wait ? awaitChange(administration, change) : change;
    });
    if (options.json) printJson(result);
    else print(`${name}: ${result.live} of ${result.wanted} live`);
  });
  for (const action of ["cancel", "rollback"] as const) {
    withCommonOptions(
      degree
        .command(`${action} <changeId>`)
        .description(
          action === "cancel"
            ? "stop a running change; replicas and masters return to their previous number"
            : "show a plan that reverses a change",
        ),
    ).action(async (changeId: string, options: CommonOptions) => {
      if (action === "cancel") {
        const change = await administer(options.data, ({ degrees }) => degrees.stop.mutate({ changeId }));
        if (options.json) printJson(change);
        else print(`${change.component}: ${change.state}, ${change.live} of ${change.wanted} live; ${change.detail}`);
      } else {
        const plan = await administer(options.data, ({ degrees }) => degrees.rollback.mutate({ changeId }));
        if (options.json) printJson(plan);
        else printPlan(plan);
      }
    });
  }
}

type Plan = Awaited<ReturnType<Administration["degrees"]["plan"]["mutate"]>>;

interface Target {
  readonly unit: "count" | "faults";
  readonly target: number;
}

function targetOf({ faults, count }: TargetOptions): Target {
  if ((faults === undefined) === (count === undefined))
    throw new CommandFailure("specify exactly one of --faults N and --count N", 2);
  return faults === undefined ? { unit: "count", target: count ?? 0 } : { unit: "faults", target: faults };
}

const planFor = (administration: Administration, component: ServerComponent, target: Target): Promise<Plan> =>
  administration.degrees.plan.mutate({ component, ...target });

function printPlan(plan: Plan): void {
  print(
    `${plan.component}: ${plan.from.wanted} → ${plan.to.wanted} servers, faults tolerated ${plan.from.faultsToleratedByDesign} → ${plan.to.faultsToleratedByDesign}`,
  );
  for (const step of plan.steps) print(`  ${step.action} ${step.server} on ${step.node}: ${step.why}`);
  for (const { sentence, remedy } of plan.blockers) note(`cannot be applied: ${sentence} ${remedy}`);
  for (const warning of plan.warnings) note(`warning: ${warning}`);
  print(`availability: ${plan.availability.sentence}\ndurability: ${plan.durability.sentence}`);
  if (plan.domains) print(`failure domains: ${plan.domains.sentence}`);
  const copy = plan.bytesToCopy > 0 ? `, to copy ${formatBytes(plan.bytesToCopy)}` : "";
  if (plan.steps.length > 0) print(`time: about ${formatDuration(plan.estimatedMs)}${copy}`);
  for (const { nodes, neededBytes, freeBytes } of plan.disks) {
    const free = freeBytes === null ? "free space unknown" : `${formatBytes(freeBytes)} free`;
    print(`disk of ${nodes.join(", ")}: about ${formatBytes(neededBytes)} needed, ${free}`);
  }
}

/** Returns when the desired number of servers are live and counted. Waits through a manager failover. */
async function awaitChange(
  administration: Administration,
  { changeId, component, wanted }: { readonly changeId: string; readonly component: string; readonly wanted: number },
): Promise<{ component: string; wanted: number; live: number }> {
  const change = await follow(
    async () => (await administration.degrees.list.query()).find((degree) => degree.component === component)?.change,
    (now) => now?.changeId === changeId && now.state === "running" && `${component}: ${now.detail}`,
    watchProgress(administration),
  );
  if (change?.changeId !== changeId)
    throw new CommandFailure(`${component}: this change was superseded by another; see redoubt degree show`);
  const { state, live, detail } = change;
  if (state === "done") return { component, wanted, live };
  throw new CommandFailure(`${component}: ${state}, ${live} of ${wanted} live; ${detail}`);
}
