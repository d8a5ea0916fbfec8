/** `redoubt test simulate`: runs deterministic simulations of the protocol cores, in parallel on all CPUs. */
import { availableParallelism } from "node:os";
import { Worker } from "node:worker_threads";
import type { AdversaryMix, SeedResult } from "@redoubt/simulator";
import { type Command, Option } from "commander";
import { CommandFailure } from "../../failure.ts";
import { note, print, printJson } from "../../output.ts";
import { subcommand, wholeNumber } from "../shared-options.ts";

interface SimulateOptions {
  readonly seeds: number;
  readonly from: number;
  readonly seed?: number;
  readonly adversaries: AdversaryMix;
  readonly schedule: boolean;
  readonly json: boolean;
}

export function registerSimulate(parent: Command): void {
  subcommand(parent, "simulate", "run deterministic simulations of a cluster; exits with 1 if an invariant is violated")
    .option("--seeds <n>", "number of seeds to run", wholeNumber(1), 20)
    .option("--from <k>", "first seed", wholeNumber(1), 1)
    .option("--seed <n>", "run only this seed; the same seed always gives the same run", wholeNumber(1))
    .addOption(
      new Option(
        "--adversaries <mix>",
        "how often random Byzantine behaviours are combined. usual: in one seed of five; mixed: in every seed, changing " +
          "over time, in several compromised execution servers and t replicas; plain: never",
      )
        .choices(["usual", "mixed", "plain"])
        .default("usual"),
    )
    .option(
      "--schedule",
      "also print a digest of each seed's schedule; equal digests mean that two builds behaved identically",
      false,
    )
    .action((options: SimulateOptions) => simulate(options));
}

async function simulate(options: SimulateOptions): Promise<void> {
  const first = options.seed ?? options.from;
  const count = options.seed === undefined ? options.seeds : 1;
  const startedAt = performance.now();
  const results = await runAll(first, count, options);
  const seconds = Number(((performance.now() - startedAt) / 1000).toFixed(1));
  const faults: Record<string, number> = {};
  for (const result of results)
    for (const [kind, times] of Object.entries(result.faults)) faults[kind] = (faults[kind] ?? 0) + times;
  const violations = results.flatMap((result) => result.violations);
  const events = results.reduce((total, result) => total + result.events, 0);
  const operations = results.reduce((total, result) => total + result.operations, 0);
  const compositions = printCompositions(results);
  const schedules = options.schedule
    ? results.map(({ seed, events, operations, schedule }) => ({ seed, events, operations, schedule }))
    : undefined;
  if (options.json)
    printJson({ seeds: count, events, operations, faults, compositions, violations, seconds, schedules });
  else {
    for (const { seed, schedule } of schedules ?? []) print(`seed ${seed}: schedule ${schedule}`);
    for (const violation of violations) print(`seed ${violation.seed}: ${violation.invariant}: ${violation.detail}`);
    print(
      `${count} seeds, ${operations} operations, ${events} events, ${violations.length} violations in ${seconds} s`,
    );
    print(
      Object.entries(faults)
        .sort()
        .map(([kind, times]) => `${kind} ${times}`)
        .join(", "),
    );
    print(
      `compromised processes that misbehaved: ${compositions.processes}, in ${compositions.distinct} combinations of behaviours`,
    );
  }
  for (const seed of new Set(violations.map((violation) => violation.seed)))
    note(`to reproduce: npx redoubt test simulate --adversaries ${options.adversaries} --seed ${seed}`);
  if (violations.length > 0) throw new CommandFailure("");
}

interface Compositions {
  /** Compromised processes in which some behaviour occurred. */
  readonly processes: number;
  /** Different sets of behaviours that took place in one process. */
  readonly distinct: number;
  /** Number of behaviours in one process → processes. */
  readonly bySize: Readonly<Record<string, number>>;
  /** Two behaviours, as "A1+A4" → processes in which both took place. */
  readonly pairs: Readonly<Record<string, number>>;
}

function printCompositions(results: readonly SeedResult[]): Compositions {
  const distinct = new Set<string>();
  const bySize: Record<string, number> = {};
  const pairs: Record<string, number> = {};
  let processes = 0;
  for (const [name, times] of results.flatMap((result) => Object.entries(result.compositions))) {
    const ids = name.split("+");
    distinct.add(name);
    processes += times;
    bySize[ids.length] = (bySize[ids.length] ?? 0) + times;
    ids.forEach((one, index) => {
      for (const other of ids.slice(index + 1)) pairs[`${one}+${other}`] = (pairs[`${one}+${other}`] ?? 0) + times;
    });
  }
  return { processes, distinct: distinct.size, bySize, pairs };
}

/** Seeds are handed out one at a time, so that a slow one does not delay the others. */
async function runAll(
  first: number,
  count: number,
  { adversaries, schedule, json: quiet }: SimulateOptions,
): Promise<SeedResult[]> {
  const results: SeedResult[] = [];
  let next = first;
  const last = first + count - 1;
  const workers = Math.min(count, availableParallelism());
  await Promise.all(
    Array.from(
      { length: workers },
      () =>
        new Promise<void>((done, failed) => {
          const worker = new Worker(new URL("../../simulation-worker.js", import.meta.url));
          const give = (): void => {
            if (next > last) void worker.terminate().then(() => done());
            else worker.postMessage({ seed: next++, adversaries, schedule });
          };
          worker.on("message", (result: SeedResult) => {
            results.push(result);
            if (!quiet && results.length % 50 === 0) note(`${results.length} of ${count} seeds`);
            give();
          });
          worker.once("error", failed);
          give();
        }),
    ),
  );
  return results.sort((left, right) => left.seed - right.seed);
}
