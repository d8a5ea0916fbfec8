/** The flags of `npm run bench`, read and checked before anything starts. */
import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { readFlags } from "./flags.mjs";
import { readCosts } from "./kept-costs.mjs";

const USAGE = `npm run bench -- [--quick] [--only redoubt,plain,postgres,bare] [--peers [--restate]] [--callers 1,10,100] [--work 1,10] [--seconds 5] [--rounds 3] [--json]
                 [--work-callers 10] [--keep FILE | --compare FILE]
       npm run bench -- --paper [--out FOLDER] [--seconds 1] [--rounds 3] [--json]
       npm run bench -- --idle [--requests 0] [--seconds 60] [--profile optimized] [--json]
       npm run bench -- --growth [--requests 1000000] [--seconds 5] [--rounds 3] [--profile optimized] [--json]
  --quick      the shortest run that still says something: redoubt and plain, one second for each point
  --only       redoubt: a cluster of its own; plain: the same handlers in one unprotected Node process;
               postgres: the same transfer with an idempotency key on Postgres with one synchronous standby;
               bare: a request's way through five processes and three disks, with nothing checked on it
  --peers      three nodes of etcd as well, with the same transfer: downloaded from Debian into a folder of their own, which is said,
               and used again. What cannot be had is left out and named
  --restate    with --peers: Restate too, from npm. Its server calls api.github.com when it starts
  --callers    that send transfers, each one at a time over a connection of its own
  --work       CPU milliseconds of computation in the handler, asked for by --work-callers; none: leave it out
  --seconds    for each point in each round
  --rounds     in each of which every system has its turn; medians are shown
  --profile    of the cluster: optimized, basic
  --keep       write CPU time a request by component, with the most callers, into a file
  --compare    fail when a component costs over 15 % more than in such a file: its median, and every round more than every one kept.
               Where both runs measured plain, costs are divided by what that cost
  --paper      instead: latency by size of request and reply, throughput by clients, objects and computation, and where the time goes, for
               both profiles, beside a server without protection and four replicas that execute every request in one order
  --out        of --paper: evaluation.json, evaluation.csv and evaluation.svg go there (the repository's root)
  --idle       instead: processor time, wake-ups and memory of a cluster that nobody asks anything
  --growth     instead: what a request costs in a cluster that has answered very many, beside a young one in the same minutes
  --requests   answered before
  --json       one line of JSON at the end
`;
const WHOLE = /^\d{1,6}$/;
const DECIMAL = /^\d{1,6}(\.\d{1,6})?$/;
const SYSTEMS = ["redoubt", "plain", "postgres", "bare"];

export function readOptions() {
  const { flags, refuse } = readFlags("bench", USAGE, {
    data: { type: "string", default: "" },
    "port-base": { type: "string", default: "" },
    quick: { type: "boolean", default: false },
    only: { type: "string", default: "" },
    peers: { type: "boolean", default: false },
    restate: { type: "boolean", default: false },
    callers: { type: "string", default: "1,10,100" },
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
  });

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

  if (flags.data === "" || !WHOLE.test(flags["port-base"]))
    refuse("--data <empty folder> and --port-base <number> expected; npm run bench gives both");
  if (!["optimized", "basic"].includes(flags.profile))
    refuse(`--profile: optimized or basic expected, not "${flags.profile}"`);
  const only = (flags.only || (flags.quick ? "redoubt,plain" : SYSTEMS.join(","))).split(",");
  for (const name of only) if (!SYSTEMS.includes(name)) refuse(`--only: ${SYSTEMS.join(", ")} expected, not "${name}"`);
  if ((flags.keep || flags.compare) && !only.includes("redoubt"))
    refuse("--keep and --compare: the cluster's costs are meant, so --only must have redoubt");
  const callers = numbers("callers", flags.callers, WHOLE, 1_000).sort((left, right) => left - right);
  const kept = flags.compare === "" ? undefined : readKept(flags.compare, refuse);
  if (kept !== undefined && (kept.callers !== callers.at(-1) || kept.profile !== flags.profile))
    refuse(`--compare: ${flags.compare} is of ${kept.callers} callers and profile ${kept.profile}; measure the same`);
  const apart = [flags.paper, flags.idle, flags.growth].filter(Boolean).length;
  if (apart > 1) refuse("--paper, --idle and --growth are measurements of their own: one of them expected");
  if (apart > 0 && flags.peers) refuse("--peers: not measured with --paper, --idle or --growth");
  if (flags.restate && !flags.peers) refuse("--restate belongs to --peers");
  if (flags.out !== "" && !flags.paper) refuse("--out belongs to --paper");
  const out = resolve(flags.out);
  if (flags.paper && !existsSync(out)) refuse(`--out: there is no folder ${out}`);
  const requests = flags.requests || (flags.growth ? "1000000" : "0");
  if (!/^\d{1,8}$/.test(requests)) refuse(`--requests: a whole number expected, not "${requests}"`);
  return {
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
    peers: flags.peers ? ["etcd", ...(flags.restate ? ["restate"] : [])] : [],
    callers,
    works: flags.work === "none" ? [] : numbers("work", flags.work, DECIMAL, 1_000),
    workCallers: number("work-callers", flags["work-callers"], WHOLE, 1_000),
    seconds: number(
      "seconds",
      flags.seconds || (flags.idle ? "60" : flags.quick || flags.paper ? "1" : "5"),
      DECIMAL,
      3_600,
    ),
    warmUpSeconds: flags.quick ? 1 : 3,
    // Its dozen processes go on compiling their code for the first 10 000 requests, which cost up to three times what later ones do.
    clusterWarmUpSeconds: flags.quick ? 1 : 25,
    rounds: number("rounds", flags.rounds, WHOLE, 100),
    keep: flags.keep,
    kept,
  };
}

/** @param {string} file @param {(message: string) => never} refuse */
function readKept(file, refuse) {
  try {
    return readCosts(file);
  } catch (error) {
    return refuse(`--compare: ${/** @type {Error} */ (error).message}`);
  }
}
