/** The flags of `npm run bench`, read and checked before anything starts. */
import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { ascendingCounts, readFlags } from "./flags.mjs";
import { readCosts } from "./kept-costs.mjs";
import { ROW_CALLERS } from "./rows/table.mjs";
import { programOf } from "./systems.mjs";

const USAGE = `npm run bench -- [--quick] [--only redoubt,plain,postgres,bare] [--peers [--restate]] [--callers 1,10,100] [--work 1,10] [--seconds 5] [--rounds 3] [--json]
                 [--work-callers 10] [--keep FILE | --compare FILE] [--against FOLDER] [--reads]
       npm run bench -- --conduit [--against FOLDER] [--only redoubt] [--callers 1,20] [--seconds 3] [--rounds 3] [--warm-up 90] [--json]
       npm run bench -- --rows 20000,200000 [--maintenance | --joining] [--against FOLDER] [--only redoubt] [--callers 20]
                 [--seconds 5] [--rounds 3] [--warm-up 25] [--json]
       npm run bench -- --paper [--out FOLDER] [--seconds 1] [--rounds 3] [--json]
       npm run bench -- --idle [--requests 0] [--seconds 60] [--profile optimized] [--json]
       npm run bench -- --growth [--requests 1000000] [--seconds 5] [--rounds 3] [--profile optimized] [--json]
  --quick      shortest useful run: redoubt and plain, one second per measurement
  --only       systems to measure. redoubt: a temporary cluster; plain: the same handlers in one unprotected Node process;
               postgres: the same transfer with an idempotency key on Postgres with one synchronous standby;
               bare: the unchecked baseline, the same five processes and three disks without any checks
  --conduit    measure Conduit instead of the bank: a list, one article, comment, favorite, publish and a mix. Unless --only is given,
               also on Express with PostgreSQL. Express is downloaded from npm into a cache folder
  --rows       measure a table with each of these numbers of rows instead: load, get, list and change, memory, disk, and a start
               after kill -9. Unless --only is given, also on Express with PostgreSQL
  --maintenance with --rows: at the last size, also time an export, a backup, more replicas and masters, and a restore
  --joining    like --maintenance, but only more replicas and masters
  --peers      also measure the same transfer on three etcd nodes, and Conduit. etcd is downloaded from Debian into a cache folder,
               whose path is printed. A system that is unavailable is skipped and reported
  --restate    with --peers: also measure Restate, from npm. Its server calls api.github.com when it starts
  --against    also measure another version of Redoubt: a checkout on which npm run setup has run
  --reads      also measure reads of a balance, with 100 callers
  --callers    numbers of concurrent clients; each sends one transfer at a time over its own connection
  --work       CPU milliseconds of computation in the handler, measured with --work-callers clients; none skips this
  --seconds    duration of each measurement
  --warm-up    seconds of load on each cluster before it is measured
  --rounds     how often each system is measured, in turn; medians are shown
  --profile    the cluster's profile: optimized or basic
  --keep       save each component's CPU time per request, at the highest --callers, to a file
  --compare    fail if a component's median cost is over 15 % above such a file's, and every round is above every saved one.
               If both runs measured plain, costs are normalised by it
  --paper      run the paper's evaluation instead: latency by request and reply size, throughput by clients, objects and computation,
               and a latency breakdown, for both profiles, an unprotected server and four replicas that execute every request in order
  --out        with --paper: folder for evaluation.json, evaluation.csv and evaluation.svg (default: the repository's root)
  --idle       measure CPU time, wake-ups and memory of an idle cluster instead
  --growth     compare the cost of a request in a cluster with a long history and in a new one instead
  --requests   with --idle or --growth: requests to send before measuring
  --json       end with one line of JSON
`;
const INTEGER = /^\d{1,6}$/;
const DECIMAL = /^\d{1,6}(\.\d{1,6})?$/;
export const CONDUIT_CALLERS = [1, 20];
const SYSTEMS = ["redoubt", "plain", "postgres", "bare"];
/** @satisfies {Record<string, import("./flags.mjs").Flag>} */
const FLAGS = {
  data: { type: "string", default: "" },
  "port-base": { type: "string", default: "" },
  quick: { type: "boolean", default: false },
  only: { type: "string", default: "" },
  conduit: { type: "boolean", default: false },
  rows: { type: "string", default: "" },
  maintenance: { type: "boolean", default: false },
  joining: { type: "boolean", default: false },
  "warm-up": { type: "string", default: "" },
  peers: { type: "boolean", default: false },
  restate: { type: "boolean", default: false },
  reads: { type: "boolean", default: false },
  against: { type: "string", default: "" },
  callers: { type: "string", default: "" },
  work: { type: "string", default: "1,10" },
  "work-callers": { type: "string", default: "10" },
  seconds: { type: "string", default: "" },
  rounds: { type: "string", default: "3" },
  profile: { type: "string", default: "optimized" },
  keep: { type: "string", default: "" },
  compare: { type: "string", default: "" },
  idle: { type: "boolean", default: false },
  growth: { type: "boolean", default: false },
  paper: { type: "boolean", default: false },
  out: { type: "string", default: "" },
  requests: { type: "string", default: "" },
  json: { type: "boolean", default: false },
};

export function readOptions() {
  const { flags, refuse } = readFlags("bench", USAGE, FLAGS);

  /** @param {string} flag @param {string} text @param {RegExp} pattern @param {number} most @returns {number[]} */
  const numbers = (flag, text, pattern, most) =>
    text.split(",").map((value) => {
      if (pattern.test(value) && Number(value) > 0 && Number(value) <= most) return Number(value);
      return refuse(`--${flag}: a number above 0 and up to ${most} expected, not "${value}"`);
    });
  /** @param {string} flag @param {string} text @param {RegExp} pattern @param {number} most @returns {number} */
  const number = (flag, text, pattern, most) => {
    const [value = 0, ...more] = numbers(flag, text, pattern, most);
    return more.length === 0 ? value : refuse(`--${flag}: one number expected, not "${text}"`);
  };

  if (flags.data === "" || !INTEGER.test(flags["port-base"]))
    refuse("--data <empty folder> and --port-base <number> expected; npm run bench gives both");
  if (!["optimized", "basic"].includes(flags.profile))
    refuse(`--profile: optimized or basic expected, not "${flags.profile}"`);
  const only = (flags.only || (flags.quick ? "redoubt,plain" : SYSTEMS.join(","))).split(",");
  for (const name of only) if (!SYSTEMS.includes(name)) refuse(`--only: ${SYSTEMS.join(", ")} expected, not "${name}"`);
  if ((flags.keep || flags.compare) && !only.includes("redoubt"))
    refuse("--keep and --compare need the cluster's costs, so --only must include redoubt");
  const usualCallers = flags.conduit ? CONDUIT_CALLERS.join() : flags.rows ? String(ROW_CALLERS) : "1,10,100";
  const callers = numbers("callers", flags.callers || usualCallers, INTEGER, 1_000).sort((left, right) => left - right);
  const kept = flags.compare === "" ? undefined : readKept(flags.compare, refuse);
  if (kept !== undefined && (kept.callers !== callers.at(-1) || kept.profile !== flags.profile))
    refuse(
      `--compare: ${flags.compare} was measured with ${kept.callers} callers and profile ${kept.profile}; use the same`,
    );
  const apart = [flags.paper, flags.idle, flags.growth].filter(Boolean).length;
  if (apart > 1) refuse("--paper, --idle and --growth cannot be combined");
  if (apart > 0 && flags.peers) refuse("--peers cannot be combined with --paper, --idle or --growth");
  if (flags.conduit && (apart > 0 || flags.peers || flags.keep || flags.compare || !only.includes("redoubt")))
    refuse(
      "--conduit measures redoubt, and cannot be combined with --paper, --idle, --growth, --peers, --keep or --compare",
    );
  const against = flags.against === "" ? undefined : resolve(flags.against);
  if (against !== undefined && (apart > 0 || !only.includes("redoubt")))
    refuse("--against compares clusters, so --only must include redoubt, without --paper, --idle or --growth");
  if (against !== undefined && !existsSync(programOf(against)))
    refuse(`--against: ${against} is not a checkout of Redoubt`);
  if (flags.restate && !flags.peers) refuse("--restate requires --peers");
  if ((flags.maintenance || flags.joining) && flags.rows === "") refuse("--maintenance and --joining require --rows");
  if (flags.out !== "" && !flags.paper) refuse("--out requires --paper");
  const out = resolve(flags.out);
  if (flags.paper && !existsSync(out)) refuse(`--out: there is no folder ${out}`);
  const requests = flags.requests || (flags.growth ? "1000000" : "0");
  if (!/^\d{1,8}$/.test(requests)) refuse(`--requests: a whole number expected, not "${requests}"`);
  return {
    conduit: flags.conduit,
    rows: rowsOf(flags, refuse),
    maintenance: flags.maintenance,
    joining: flags.joining,
    idle: flags.idle,
    growth: flags.growth,
    paper: flags.paper,
    out,
    requests: Number(requests),
    data: flags.data,
    portBase: Number(flags["port-base"]),
    profile: flags.profile,
    json: flags.json,
    only,
    against,
    reads: flags.reads,
    peers: peersOf(flags),
    callers,
    works: flags.work === "none" ? [] : numbers("work", flags.work, DECIMAL, 1_000),
    workCallers: number("work-callers", flags["work-callers"], INTEGER, 1_000),
    seconds: number(
      "seconds",
      flags.seconds || (flags.idle ? "60" : flags.quick || flags.paper ? "1" : flags.conduit ? "3" : "5"),
      DECIMAL,
      3_600,
    ),
    warmUpSeconds: flags.quick ? 1 : 3,
    // A cluster's processes keep compiling their code during the first 10 000 requests, which cost up to three times as much.
    clusterWarmUpSeconds: number(
      "warm-up",
      flags["warm-up"] || (flags.quick ? "1" : flags.conduit ? "90" : "25"),
      INTEGER,
      3_600,
    ),
    clusterWarmUpRequests: flags.quick ? 0 : 15_000,
    rounds: number("rounds", flags.rounds, INTEGER, 100),
    keep: flags.keep,
    kept,
  };
}

/** @param {Record<string, string | boolean>} flags @param {(message: string) => never} refuse */
function rowsOf(flags, refuse) {
  if (flags.rows === "") return [];
  const other = ["conduit", "paper", "idle", "growth", "peers", "keep", "compare", "reads", "requests"].find(
    (name) => flags[name],
  );
  if (other) refuse(`--rows cannot be combined with --${other}`);
  if (flags.only && flags.only !== "redoubt") refuse("--only: with --rows, redoubt expected");
  if (String(flags.callers).includes(",")) refuse("--callers: with --rows, one number expected");
  return ascendingCounts("rows", String(flags.rows), refuse);
}

/** @param {{ peers: boolean, restate: boolean, conduit: boolean, rows: string, only: string }} flags @returns {string[]} what is downloaded */
function peersOf({ peers, restate, conduit, rows, only }) {
  if (conduit || rows) return only === "" ? ["express"] : [];
  return peers ? ["express", "etcd", ...(restate ? ["restate"] : [])] : [];
}

/** @param {string} file @param {(message: string) => never} refuse */
function readKept(file, refuse) {
  try {
    return readCosts(file);
  } catch (error) {
    return refuse(`--compare: ${/** @type {Error} */ (error).message}`);
  }
}
