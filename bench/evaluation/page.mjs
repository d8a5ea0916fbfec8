/** The evaluation on one page, and as a table for other programs. */
import { bars, legend, lines, rows, text } from "./charts.mjs";
import { CALLERS, OBJECTS, WORK_MS } from "./plan.mjs";

/** @typedef {import("./measure.mjs").Measured} Measured */
/** @typedef {{ measured: Measured[], hops: import("./measure.mjs").MeasuredHops[], commit: string, machine: { cpu: string | undefined, cores: number, node: string }, seconds: number, rounds: number }} Evaluation */

const WIDTH = 1_120;
const MARGIN = 32;
const STYLE = `
  svg { font: 12px system-ui, sans-serif; --ink: #1b1f24; --soft: #59636e; --paper: #ffffff; --grid: #d9dee3;
    --optimized: #0b5fbd; --basic: #7fb2e5; --ordered: #c2570c; --plain: #8a939c; --first: #0b5fbd; --second: #5b96d6; --third: #a9c8e9; --fourth: #d3dbe3 }
  @media (prefers-color-scheme: dark) { svg { --ink: #e8ebee; --soft: #a2abb5; --paper: #14171a; --grid: #2d343b;
    --optimized: #5aa2f0; --basic: #2f5f92; --ordered: #f08a46; --plain: #7b858f; --first: #5aa2f0; --second: #3c77b8; --third: #2b5582; --fourth: #3a434c } }
  text { fill: var(--ink) } .title { font-weight: 600; font-size: 13px } .head { font-weight: 600; font-size: 18px } .note { fill: var(--soft); font-size: 11px }
  .grid { stroke: var(--grid); fill: none } .line { fill: none; stroke-width: 2 }
${["optimized", "basic", "ordered", "plain"].map((name) => `  .line.${name} { stroke: var(--${name}) } .dot.${name}, .bar.${name} { fill: var(--${name}) }`).join("\n")}
${["first", "second", "third", "fourth"].map((name) => `  .bar.${name} { fill: var(--${name}) }`).join("\n")}`;

const SYSTEMS = /** @type {const} */ ([
  ["optimized", "Redoubt, optimized"],
  ["basic", "Redoubt, basic"],
  ["ordered", "ordered group: 4 replicas execute everything"],
  ["plain", "one server without protection"],
]);
const SHORT_NAMES = { optimized: "optimized", basic: "basic", ordered: "ordered group", plain: "unprotected" };
const HOPS = /** @type {const} */ ([
  ["first", "executed and at one replica"],
  ["second", "on two disks"],
  ["third", "tested by two"],
  ["fourth", "answered"],
]);
const sizeOf = (/** @type {number} */ length) => (length >= 1_000 ? `${length / 1_000} KB` : `${length} B`);
const sizesOf = (/** @type {{ requestLength: number, replyLength: number }} */ { requestLength, replyLength }) =>
  `${sizeOf(requestLength)} → ${sizeOf(replyLength)}`;

/** @param {Evaluation} evaluation */
export function pageOf({ measured, hops, machine, seconds, rounds }) {
  const rateOf = (/** @type {Partial<Measured>} */ wanted) =>
    measured.find((one) =>
      Object.entries(wanted).every(([name, value]) => one[/** @type {keyof Measured} */ (name)] === value),
    )?.point.requestsPerSecond;
  const rates = measured.map(({ point }) => point.requestsPerSecond);
  const range = /** @type {const} */ ([
    10 ** Math.floor(Math.log10(Math.min(...rates))),
    10 ** Math.ceil(Math.log10(Math.max(...rates))),
  ]);
  const third = (WIDTH - 2 * MARGIN - 2 * 28) / 3;
  const column = (/** @type {number} */ index) => MARGIN + index * (third + 28);
  const throughput = { unit: "requests a second, logarithmic", under: "clients", labels: CALLERS, range };

  const latencies = measured.filter(({ figure }) => figure === "latency");
  const groups = [...new Set(latencies.map(sizesOf))].map((label) => ({
    label,
    bars: latencies
      .filter((one) => sizesOf(one) === label)
      .map(({ system, point }) => ({ name: system, value: point.latencyMs.p50 })),
  }));
  const ways = hops.map((one) => {
    const { executed, stored, tested, answered } = one.hops;
    const ends = [executed, stored, Math.max(stored, tested), Math.max(stored, tested, answered)];
    return {
      label: sizesOf(one),
      parts: HOPS.map(([name], index) => ({ name, value: (ends[index] ?? 0) - (ends[index - 1] ?? 0) })),
    };
  });
  const costs = SYSTEMS.flatMap(([name]) => {
    const point = measured.find(
      (one) =>
        one.system === name && one.figure === "objects" && one.objects === 1 && one.callers === Math.max(...CALLERS),
    )?.point;
    return point
      ? [{ label: SHORT_NAMES[name], bars: [{ name, value: (point.cpuMicrosecondsPerRequest.total ?? 0) / 1_000 }] }]
      : [];
  });
  const half = (WIDTH - 2 * MARGIN - 40) / 2;
  const parts = [
    text(MARGIN, 40, "What protection costs", 'class="head"'),
    text(
      MARGIN,
      60,
      `${rounds === 1 ? "One run" : `Medians of ${rounds} runs`} of ${seconds} s at each point, all systems in turn on one machine: ${machine.cores} cores, ${machine.cpu ?? "unknown"}, Node ${machine.node}.`,
      'class="note"',
    ),
    legend(MARGIN, 86, SYSTEMS),
    bars(
      { x: MARGIN, y: 108, width: half, height: 230 },
      { title: "One client, by size of request → reply", unit: "median latency, ms", groups },
    ),
    rows(
      { x: MARGIN + half + 40, y: 108, width: half, height: 214 },
      { title: "Where the time goes, optimized", unit: "ms since the request was let in, medians", rows: ways },
    ),
    legend(MARGIN + half + 40, 330, HOPS),
    ...OBJECTS.map((objects, index) =>
      lines(
        { x: column(index), y: 366, width: third, height: 250 },
        {
          ...throughput,
          title: objects === 1 ? "One object a request" : `${objects} objects a request`,
          series: SYSTEMS.map(([name]) => ({
            name,
            values: CALLERS.map((callers) => rateOf({ figure: "objects", system: name, objects, callers })),
          })),
        },
      ),
    ),
    ...WORK_MS.map((workMs, index) =>
      lines(
        { x: column(index), y: 644, width: third, height: 250 },
        {
          ...throughput,
          title: `${workMs} ms of computation`,
          series: SYSTEMS.filter(([name]) => name !== "basic").map(([name]) => ({
            name,
            values: CALLERS.map((callers) =>
              rateOf({ figure: "work", system: name === "plain" ? "threads" : name, workMs, callers }),
            ),
          })),
        },
      ),
    ),
    bars(
      { x: column(2), y: 644, width: third, height: 250 },
      { title: "CPU time a request", unit: "ms, of all processes together; 10 clients, one object", groups: costs },
    ),
  ];
  return `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${WIDTH} 916" role="img" aria-label="Latency and throughput of Redoubt beside a server without protection and a group of replicas that execute everything"><style>${STYLE}\n</style><rect width="100%" height="100%" fill="var(--paper)"/>${parts.join("\n")}</svg>\n`;
}

const COLUMNS = ["figure", "system", "callers", "objects", "workMs", "requestLength", "replyLength", "runs", "spread"];

/** @param {Evaluation} evaluation */
export function csvOf({ measured }) {
  const rowsOf = measured.map((one) => {
    const { requestsPerSecond, latencyMs, cpuMicrosecondsPerRequest } = one.point;
    const { p50, p90, p99, max } = latencyMs;
    return [
      ...COLUMNS.map((name) => /** @type {any} */ (one)[name]),
      requestsPerSecond,
      p50,
      p90,
      p99,
      max,
      cpuMicrosecondsPerRequest.total,
    ].join(",");
  });
  return `${[...COLUMNS, "requestsPerSecond", "p50Ms", "p90Ms", "p99Ms", "maxMs", "cpuMicrosecondsPerRequest"].join(",")}\n${rowsOf.join("\n")}\n`;
}
