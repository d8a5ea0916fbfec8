/**
 * `npm run torture`: runs a scratch cluster under continuous load while killing processes with SIGKILL: one, two, a
 * whole node, or everything. Every acknowledged request must take effect exactly once, and the history of replies must
 * be strictly serializable. See --help.
 */
import { parseArgs } from "node:util";
import { closeConnections, type Json } from "../harness/http.ts";
import { LocalCluster } from "../harness/local-cluster.ts";
import { Load } from "../load/closed-loop.ts";
import { Judgement } from "../load/judgement.ts";
import { cutPower, draw, killAndMeasure, victims } from "./faults.ts";
import { summary } from "./report.ts";

const HELP = `npm run torture -- [flags]

Kills random processes of a temporary cluster with SIGKILL under load, then checks every reply that clients received.

  --cycles <n>       number of kills (default: 100)
  --minutes <n>      run for this many minutes instead of a number of cycles
  --seed <n>         random seed; the same seed kills the same processes (default: from the clock)
  --rate <n>         requests per second (default: 40)
  --callers <n>      concurrent clients (default: 16)
  --profile <name>   optimized (default) or basic
  --json             one line of JSON on standard output
  --data <folder>, --port-base <n>   data folder and ports (default: temporary ones)

Exits with 0 if nothing was lost or duplicated and the history is strictly serializable, 1 otherwise, and 2 for invalid usage.
`;
/** The bank customers that the load uses. */
const CUSTOMERS = { first: 301, last: 400 };
/** The history is checked every this many cycles, so that memory does not grow with the run. */
const STRETCH_CYCLES = 25;
/** The cluster must answer this many requests between two faults. */
const PROOF_ANSWERS = 20;
const PROOF_LIMIT_MS = 60_000;

function refuse(message: string): never {
  process.stderr.write(`torture: ${message}\n`);
  process.exit(2);
}

function readFlags() {
  try {
    const text = { type: "string" as const };
    const flag = { type: "boolean" as const, default: false };
    const load = { cycles: text, minutes: text, seed: text, rate: text, callers: text, profile: text };
    return parseArgs({ options: { ...load, data: text, "port-base": text, json: flag, help: flag } }).values;
  } catch (error) {
    return refuse((error as Error).message);
  }
}

function number(
  name: string,
  text: string | undefined,
  usual: number,
  { least = 1, isWhole = true }: { least?: number; isWhole?: boolean } = {},
) {
  const value = text === undefined ? usual : Number(text);
  if (text === "" || !(value >= least) || (isWhole && text !== undefined && !Number.isSafeInteger(value))) {
    refuse(`--${name}: a ${isWhole ? "whole " : ""}number from ${least} expected, "${text}" given`);
  }
  return value;
}

function readOptions() {
  const values = readFlags();
  if (values.help) {
    process.stdout.write(HELP);
    process.exit(0);
  }
  const { profile = "optimized", data } = values;
  if (profile !== "optimized" && profile !== "basic") refuse(`--profile: optimized or basic expected`);
  if (data === undefined || values["port-base"] === undefined) return refuse("--data and --port-base expected");
  const minutes = number("minutes", values.minutes, Number.POSITIVE_INFINITY, { least: 0.1, isWhole: false });
  return {
    cluster: new LocalCluster({ data, portBase: number("port-base", values["port-base"], 0, { least: 1024 }) }),
    cycles: number("cycles", values.cycles, values.minutes === undefined ? 100 : Number.POSITIVE_INFINITY),
    endAtMs: performance.now() + minutes * 60_000,
    seed: number("seed", values.seed, Date.now() % 1_000_000, { least: 0 }),
    ratePerSecond: number("rate", values.rate, 40),
    callers: number("callers", values.callers, 16),
    profile,
    isJson: values.json,
  };
}

/** Uniform numbers in [0, 1) from a seed (mulberry32). */
function randomFrom(seed: number) {
  let state = seed | 0;
  return () => {
    state = (state + 0x6d2b79f5) | 0;
    let mixed = Math.imul(state ^ (state >>> 15), 1 | state);
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed;
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32;
  };
}

const say = (line: string) => process.stderr.write(`${line}\n`);

async function torture(options: ReturnType<typeof readOptions>) {
  const { cluster, seed, profile, callers, ratePerSecond } = options;
  const upFlags = ["--profile", profile];
  const { started } = await cluster.start(upFlags);
  const customers = Array.from({ length: CUSTOMERS.last - CUSTOMERS.first + 1 }, (_, at) => CUSTOMERS.first + at);
  const judgement = new Judgement(cluster, started.client, customers);
  await judgement.open();
  // Faults use their own random sequence, so that they do not depend on the clients' speed.
  const load = new Load(started.client, { ...CUSTOMERS, callers, ratePerSecond, random: randomFrom(seed + 1) });
  const random = randomFrom(seed);
  const result = { cycles: 0, kinds: { one: 0, two: 0, node: 0, everything: 0 }, restarts: [], gapsMs: [] };
  const startedAtMs = performance.now();
  try {
    load.start();
    while (result.cycles < options.cycles && performance.now() < options.endAtMs) {
      await cycle(options, load, random, result, upFlags);
      if (result.cycles % STRETCH_CYCLES === 0) await judgeStretch(load, judgement);
    }
  } finally {
    say("judging");
    await judgeStretch(load, judgement, false);
  }
  return { result, load, judgement, seconds: (performance.now() - startedAtMs) / 1000 };
}

async function cycle(
  { cluster }: ReturnType<typeof readOptions>,
  load: Load,
  random: () => number,
  result: Json,
  upFlags: string[],
) {
  await load.answers(PROOF_ANSWERS, PROOF_LIMIT_MS);
  const { kind, chosen } = draw(await victims(cluster), random);
  const names = chosen.map(({ name }) => name).join(", ");
  load.startGap();
  const startedAtMs = performance.now();
  const restarts = kind === "everything" ? [await cutPower(cluster, upFlags)] : await killAndMeasure(cluster, chosen);
  await load.answers(1, PROOF_LIMIT_MS);
  result.cycles++;
  result.kinds[kind]++;
  result.restarts.push(...restarts);
  result.gapsMs.push({ kind, ms: Math.round(load.longestGapMs) });
  const times = restarts.map(({ name, ms }) => `${name} ${ms}`).join(", ");
  const seconds = ((performance.now() - startedAtMs) / 1000).toFixed(1);
  say(
    `${result.cycles}: ${kind} ${names}: back after ms ${times}; no write answered for ${Math.round(load.longestGapMs)} ms; whole after ${seconds} s`,
  );
}

async function judgeStretch(load: Load, judgement: Judgement, goesOn: boolean = true) {
  await load.drain();
  await judgement.add(load.take());
  const { operations, lost, doubled, serializable, problems } = judgement;
  say(`judged ${operations} operations: ${lost} lost, ${doubled} doubled, ${serializable ? "" : "not "}serializable`);
  for (const problem of problems.splice(20)) say(problem);
  if (goesOn) load.start();
}

const options = readOptions();
for (const signal of ["SIGTERM", "SIGINT", "SIGHUP"] as const) {
  process.once(signal, () => {
    say(`${signal}: stopping the cluster`);
    options.cluster.interrupt();
    void options.cluster.stop().finally(() => process.exit(1));
  });
}
try {
  say(`seed ${options.seed}`);
  const report = summary(options.seed, await torture(options));
  process.stdout.write(options.isJson ? `${JSON.stringify(report)}\n` : `${JSON.stringify(report, undefined, 2)}\n`);
  process.exitCode = report.passed ? 0 : 1;
} catch (error) {
  const message = (error as Error).message;
  say(`torture: ${message} (seed ${options.seed})`);
  if (options.isJson) process.stdout.write(`${JSON.stringify({ error: message, seed: options.seed })}\n`);
  process.exitCode = 1;
} finally {
  closeConnections();
  await options.cluster.stop();
}
