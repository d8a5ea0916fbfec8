/**
 * `npm run bench:queries`: whether a query or an insert costs more in a large index than in a small one. Two clusters serve
 * examples/conduit with different numbers of articles, and are measured in turn.
 */
import { mkdirSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { CONDUIT_LOADS, EVERY_KIND, registerAuthor } from "./conduit.mjs";
import { IMPORT_MAX, writeConduitWithImport } from "./conduit-with-import.mjs";
import { readFlags } from "./flags.mjs";
import { mediansOf, Session } from "./session.mjs";
import { startRedoubt } from "./systems.mjs";

const USAGE = `npm run bench:queries -- [--small 1000] [--large 100000] [--seconds 3] [--rounds 5] [--json]
Compares two clusters with few and many articles: the CPU time of pages and of Conduit's other requests, and the bytes that publishing appends.
  --small    articles in the small cluster
  --large    articles in the large cluster
  --seconds  duration of each measurement
  --rounds   how often each cluster is measured
`;
const AUTHORS = 10;
/** Below the limit of undecided requests for one user. */
const PUBLISHERS = 20;
const READERS = 10;
const WARM_UP_SECONDS = 15;
/** Articles over which the appended bytes are averaged. */
const SAMPLE = 500;
/** The newest articles of each cluster are published one by one; older ones are imported in bulk. */
const PUBLISHED = 1_000;
const IMPORTERS = 2;
const BATCH_MAX = 5_000;

const { flags, refuse } = readFlags("bench:queries", USAGE, {
  small: { type: "string", default: "1000" },
  large: { type: "string", default: "100000" },
  seconds: { type: "string", default: "3" },
  rounds: { type: "string", default: "5" },
  data: { type: "string", default: "" },
  "port-base": { type: "string", default: "" },
  json: { type: "boolean", default: false },
});
/** @param {"small" | "large" | "seconds" | "rounds"} name @param {number} min */
const whole = (name, min) =>
  Number.isSafeInteger(Number(flags[name])) && Number(flags[name]) >= min
    ? Number(flags[name])
    : refuse(`--${name}: a whole number from ${min} expected`);
const sizes = { small: whole("small", 1_000), large: whole("large", 1_000) };
const [seconds, rounds] = [whole("seconds", 1), whole("rounds", 1)];
const conduit = join(flags.data, "conduit");
const session = new Session(flags.data, Number(flags["port-base"]));

/** @param {string} name @param {"portBase" | "peerPortBase"} ports @returns {Promise<string[]>} the tokens of its authors */
async function start(name, ports) {
  await session.start(
    "queries",
    { folder: conduit, computes: false },
    {
      [name]: (application, place) => {
        const folder = join(place.folder, name);
        mkdirSync(folder);
        return startRedoubt(application, { ...place, folder, portBase: place[ports] }, ["--production"]);
      },
    },
  );
  const tokens = [];
  for (let author = 0; author < AUTHORS; author++) tokens.push(await registerAuthor(session.system(name).url, author));
  return tokens;
}

/**
 * Adds articles until there are `total`, by each author in turn. A 503 is retried and reported; any other failure ends the run.
 * @param {"publish" | "import"} workload @param {string} name @param {string[]} tokens @param {number} from @param {number} total
 * @returns {Promise<string[]>} their slugs
 */
async function add(workload, name, tokens, from, total) {
  const batch = Math.min(BATCH_MAX, Math.ceil((total - from) / AUTHORS));
  const callers = workload === "import" ? IMPORTERS : PUBLISHERS;
  /** @type {string[]} */
  const slugs = [];
  const beganAt = performance.now();
  for (let done = from, turn = 0; done < total; turn++) {
    const options = { from: done, articles: Math.min(batch, total - done), perRequest: IMPORT_MAX };
    const key = tokens[turn % AUTHORS];
    const { statuses, wrong, outcome } = await session.load(name, {
      key,
      callers,
      seconds: 0,
      workload,
      options,
      retries: true,
    });
    if (wrong.length > 0) throw new Error(`${name}: ${workload} failed, ${JSON.stringify(statuses)}: ${wrong[0]}`);
    if (statuses[503] !== undefined) session.print(`${name}: ${workload}, ${statuses[503]} retries after a 503`);
    slugs.push(...outcome);
    done += options.articles;
    const rate = Math.round((1_000 * (done - from)) / (performance.now() - beganAt));
    if (batch === BATCH_MAX || done === total) session.print(`${name}: ${workload}, ${done} articles, ${rate}/s`);
  }
  return slugs;
}

/** @param {string} name @param {string[]} tokens @param {number} total */
async function fill(name, tokens, total) {
  const imported = await add("import", name, tokens, 0, total - PUBLISHED);
  const published = await add("publish", name, tokens, total - PUBLISHED, total);
  const answer = await fetch(`${session.system(name).url}/api/articles?limit=1`);
  const { articlesCount } = /** @type {{ articlesCount?: number }} */ (await answer.json());
  if (articlesCount !== total) throw new Error(`${name}: ${total} articles expected, ${articlesCount} found`);
  return { newest: published, all: [...imported, ...published] };
}

/** How far the journal of the first replica is written, before any compression. Segments are filled with zeros ahead. @param {string} name */
function journalBytes(name) {
  const nodes = join(flags.data, "queries", name, "cluster", "nodes");
  const segments = readdirSync(nodes, { recursive: true, encoding: "utf8" }).filter((path) =>
    /state-replica-1\/.*\d+\.segment$/.test(path),
  );
  const newest = segments.sort().at(-1) ?? "";
  const bytes = readFileSync(join(nodes, newest));
  return Number(/(\d+)\.segment$/.exec(newest)?.[1]) * bytes.length + bytes.findLastIndex((byte) => byte !== 0);
}

/** @param {Record<"small" | "large", number>} figures */
const compared = ({ small, large }) => ({
  small: Math.round(small),
  large: Math.round(large),
  ratio: Number((large / small).toFixed(3)),
});

async function measure() {
  writeConduitWithImport(conduit);
  const tokens = { small: await start("small", "portBase"), large: await start("large", "peerPortBase") };
  const names = /** @type {const} */ (["large", "small"]);
  const slugs = new Map();
  for (const name of names) slugs.set(name, await fill(name, tokens[name], sizes[name]));
  /** @param {object} shares @param {"newest" | "all"} among */
  const rest =
    (shares, among = "newest") =>
    (/** @type {string} */ name) => {
      const site = { tokens: tokens[/** @type {"small" | "large"} */ (name)], slugs: slugs.get(name)[among] };
      return { callers: READERS, seconds, workload: "conduit", options: { ...site, shares } };
    };
  const requests = {
    ...Object.fromEntries(Object.entries(CONDUIT_LOADS).map(([label, shares]) => [label, rest(shares)])),
    "one article of any age": rest(CONDUIT_LOADS["one article"], "all"),
  };
  const page = (/** @type {object} */ options) => ({ callers: READERS, seconds, workload: "articles", options });
  const loads = {
    "newest page": page({ pages: 1 }),
    "one of the first 50 pages": page({ pages: 50 }),
    "page of a tag": page({ pages: 1, byTag: true }),
  };
  for (const name of names)
    await session.load(name, { ...loads["one of the first 50 pages"], seconds: WARM_UP_SECONDS });
  for (const name of names) await session.load(name, { ...rest(EVERY_KIND)(name), seconds: WARM_UP_SECONDS });
  const points = mediansOf(await session.measure("queries", { ...loads, ...requests }, rounds));
  const cpu = (/** @type {string} */ name, /** @type {string} */ label) =>
    points[name]?.[label]?.cpuMicrosecondsPerRequest.total ?? Number.NaN;
  const appended = { small: 0, large: 0 };
  for (const name of names) {
    const before = journalBytes(name);
    await add("publish", name, tokens[name], sizes[name], sizes[name] + SAMPLE);
    appended[name] = (journalBytes(name) - before) / SAMPLE;
  }
  const cpuOf = (/** @type {object} */ byLabel) =>
    Object.fromEntries(
      Object.keys(byLabel).map((label) => [
        label,
        compared({ small: cpu("small", label), large: cpu("large", label) }),
      ]),
    );
  return {
    articles: sizes,
    cpuMicrosecondsPerPage: cpuOf(loads),
    cpuMicrosecondsPerRequest: cpuOf(requests),
    bytesPerPublishAndReplica: compared(appended),
  };
}

try {
  const report = await measure();
  const rows = {
    ...report.cpuMicrosecondsPerPage,
    ...report.cpuMicrosecondsPerRequest,
    "bytes per publish and replica": report.bytesPerPublishAndReplica,
  };
  process.stdout.write(`CPU µs per request, and bytes, with ${sizes.small} and with ${sizes.large} articles:\n`);
  for (const [label, { small, large, ratio }] of Object.entries(rows))
    process.stdout.write(
      `${label.padEnd(32)}${String(small).padStart(8)}${String(large).padStart(8)}   ratio ${ratio}\n`,
    );
  if (flags.json) process.stdout.write(`${JSON.stringify(report)}\n`);
} finally {
  await session.close();
}
