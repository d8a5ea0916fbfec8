/**
 * `npm run bench:screening`: what rules and signatures add to the traffic regulator's CPU time per request. Two clusters
 * differ only in that one has them. Both are loaded at the same time, so whatever else the machine does affects both alike.
 */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { cpus } from "node:os";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { openJournal, recordCodec } from "@redoubt/cluster/bench";
import { readFlags } from "./flags.mjs";
import { LoadGenerator } from "./measure.mjs";
import { cpuMicroseconds } from "./processes.mjs";
import { rulesOf, STOPPED, signatureRecords } from "./screening-set.mjs";
import { Session } from "./session.mjs";
import { startRedoubt } from "./systems.mjs";

const USAGE = `npm run bench:screening -- [--signatures 10000] [--rules 100] [--seconds 10] [--rounds 9] [--warm-up 15000] [--json]
Compares the traffic regulator's CPU time per request with and without screening rules and signatures.
  --signatures  signatures in the screened cluster, half exact and half learned
  --rules       enforced rules in the screened cluster, half of which apply to each request
  --seconds     duration of each measurement
  --rounds      measurements per operation; the result is the ratio of their means
  --warm-up     requests per operation and cluster before the first measurement
  --json        end with the result as one line of JSON
`;
const BANK = fileURLToPath(new URL("../examples/bank", import.meta.url));
const REGULATOR = "traffic-regulator-1";
const NAMES = /** @type {const} */ (["plain", "screened"]);
const WORKLOADS = ["transfer", "statement"];
const LOAD = { callers: 50, options: { customers: 1_000 }, retries: true };
const READY_TIMEOUT_MS = 60_000;

const { flags, refuse } = readFlags("bench:screening", USAGE, {
  signatures: { type: "string", default: "10000" },
  rules: { type: "string", default: "100" },
  seconds: { type: "string", default: "10" },
  rounds: { type: "string", default: "9" },
  "warm-up": { type: "string", default: "15000" },
  data: { type: "string", default: "" },
  "port-base": { type: "string", default: "" },
  json: { type: "boolean", default: false },
});
/** @param {"signatures" | "rules" | "seconds" | "rounds" | "warm-up"} name @param {number} min @param {number} max */
const whole = (name, min, max) =>
  /^\d+$/.test(flags[name]) && Number(flags[name]) >= min && Number(flags[name]) <= max
    ? Number(flags[name])
    : refuse(`--${name}: a whole number from ${min} to ${max} expected`);
const [signatures, rules] = [whole("signatures", 0, 20_000), whole("rules", 0, 500)];
const [seconds, rounds, warmUp] = [whole("seconds", 1, 600), whole("rounds", 1, 100), whole("warm-up", 1, 1_000_000)];

const session = new Session(flags.data, Number(flags["port-base"]));
const generators = { plain: new LoadGenerator(), screened: new LoadGenerator() };
const folderOf = (/** @type {string} */ name) => join(flags.data, "screening", name);

/** @param {string} name @param {"portBase" | "peerPortBase"} ports */
async function start(name, ports) {
  /** @type {import("./session.mjs").Start} */
  const up = (application, place) => {
    mkdirSync(folderOf(name));
    return startRedoubt(application, { ...place, folder: folderOf(name), portBase: place[ports] }, ["--production"]);
  };
  await session.start("screening", { folder: BANK, computes: false }, { [name]: up });
}

/**
 * Learning this many signatures would take days, so they are written into the stopped regulator's journal. The plain
 * cluster takes the same steps with none, so that both regulators are equally new.
 * @param {string} name @param {number} ruleCount @param {number} signatureCount
 */
async function addScreening(name, ruleCount, signatureCount) {
  const cluster = session.cluster(name);
  const { data } = cluster;
  const file = join(folderOf(name), "rules.json");
  writeFileSync(file, JSON.stringify({ format: "redoubt-rules/1", rules: rulesOf(ruleCount) }));
  await cluster.redoubt("rule", "import", file, "--skip-backtest");
  await cluster.redoubt("server", "stop", REGULATOR, "--force");
  const nodes = join(data, "nodes");
  const node = readdirSync(nodes).find((each) => readdirSync(join(nodes, each)).includes(REGULATOR)) ?? "";
  const journal = await openJournal({ directory: join(nodes, node, REGULATOR, "journal"), mayBeCut: true });
  const { application } = JSON.parse(readFileSync(join(data, "cluster.json"), "utf8"));
  for (const record of signatureRecords(signatureCount, application)) journal.append(recordCodec.encode(record));
  await journal.close();
  await cluster.redoubt("server", "start", REGULATOR);
  const deadline = performance.now() + READY_TIMEOUT_MS;
  while ((await statusOf(name, { from: 1, to: 2, amount: 1 }).catch(() => 0)) !== 200) {
    if (performance.now() > deadline) throw new Error("the regulator did not come back");
    await pause(200);
  }
}

/** @param {string} name @param {object} transfer @param {string} [key] of another client than the load's */
async function statusOf(name, transfer, key = session.system(name).key) {
  const { url } = session.system(name);
  const headers = { authorization: `Bearer ${key}`, "content-type": "application/json" };
  const answer = await fetch(`${url}/v1/operations/transfer`, {
    method: "POST",
    headers,
    body: JSON.stringify(transfer),
  });
  await answer.arrayBuffer();
  return answer.status;
}

/** Makes sure that what is measured is in force. @param {keyof typeof STOPPED} what @param {string} [key] */
async function expectStopped(what, key) {
  const status = await statusOf("screened", STOPPED[what], key);
  if (status !== 403) throw new Error(`a request that matches one ${what} got ${status} instead of 403`);
}

/** @param {string} name */
async function regulatorPid(name) {
  const components = await session.system(name).components();
  const found = [...components].find(([, component]) => component === "traffic-regulator");
  if (!found) throw new Error(`${name}: no regulator is running`);
  return found[0];
}

/**
 * The answered requests and the CPU microseconds per request, of the plain and of the screened regulator.
 * @param {number[]} pids @param {string} workload @param {number} durationSeconds
 */
const loadBoth = (pids, workload, durationSeconds) =>
  Promise.all(
    NAMES.map(async (name, index) => {
      const { url, key } = session.system(name);
      const cpu = () => cpuMicroseconds(pids[index] ?? 0) ?? Number.NaN;
      const before = cpu();
      const { statuses, wrong } = await generators[name].run({ ...LOAD, url, key, workload, seconds: durationSeconds });
      const requests = statuses["200"] ?? 0;
      const perRequest = (cpu() - before) / requests;
      if (wrong.length > 0 || !Number.isFinite(perRequest))
        throw new Error(
          `${name}: ${workload} failed, ${JSON.stringify(statuses)}: ${wrong[0] ?? "the regulator exited"}`,
        );
      return { requests, perRequest };
    }),
  );

/** @param {number[]} pids @param {string} workload */
async function measure(pids, workload) {
  // By count, because a regulator compiles its code over its first thousands of requests, however slow the machine is.
  for (let done = 0; done < warmUp;) {
    done += Math.min(...(await loadBoth(pids, workload, seconds)).map(({ requests }) => requests));
    session.print(`${workload}: warmed up with ${done} requests`);
  }
  /** @type {{ plain: number, screened: number, ratio: number }[]} */
  const points = [];
  for (let round = 1; round <= rounds; round++) {
    const [plain = 0, screened = 0] = (await loadBoth(pids, workload, seconds)).map(({ perRequest }) => perRequest);
    points.push({ plain, screened, ratio: Number((screened / plain).toFixed(3)) });
    session.print(`${workload}, round ${round}: ${plain.toFixed(0)} µs plain, ${screened.toFixed(0)} µs screened`);
  }
  const ratios = points.map(({ ratio }) => ratio);
  // Means, because a median could leave out the rounds with a checkpoint or a full garbage collection.
  const [plain = 0, screened = 0] = NAMES.map((name) =>
    Math.round(points.reduce((sum, point) => sum + point[name], 0) / rounds),
  );
  return { cpuMicrosecondsPerRequest: { plain, screened }, ratio: Number((screened / plain).toFixed(3)), ratios };
}

try {
  await start("plain", "portBase");
  await start("screened", "peerPortBase");
  await addScreening("plain", 0, 0);
  await addScreening("screened", rules, signatures);
  // An exact signature rejects at once only a client without a verified request.
  const newcomer = await session.cluster("screened").redoubt("client", "add", "newcomer");
  if (rules >= 2) await expectStopped("rule");
  if (signatures >= 1) await expectStopped("learned signature");
  const pids = await Promise.all(NAMES.map(regulatorPid));
  /** @type {Record<string, Awaited<ReturnType<typeof measure>>>} */
  const operations = {};
  for (const workload of WORKLOADS) operations[workload] = await measure(pids, workload);
  if (signatures >= 2) await expectStopped("exact signature", newcomer.key);
  process.stdout.write(
    `The regulator's CPU µs per request, without and with ${signatures} signatures and ${rules} rules:\n`,
  );
  for (const [workload, { cpuMicrosecondsPerRequest: cpu, ratio }] of Object.entries(operations))
    process.stdout.write(
      `${workload.padEnd(12)}${String(cpu.plain).padStart(8)}${String(cpu.screened).padStart(8)}   ratio ${ratio.toFixed(3)}\n`,
    );
  const ratio = Math.max(...Object.values(operations).map((each) => each.ratio));
  const report = { signatures, rules, ratio, operations, cpu: cpus()[0]?.model, cpus: cpus().length };
  if (flags.json) process.stdout.write(`${JSON.stringify(report)}\n`);
} catch (error) {
  process.stderr.write(`bench:screening: ${error instanceof Error ? error.message : error}\n`);
  process.exitCode = 1;
} finally {
  for (const generator of Object.values(generators)) generator.stop();
  await session.close();
}
