/** Fills each `<!-- figures: NAME -->` … `<!-- end -->` in a page with that table, from bench/results.json. */
import { code, table } from "../reference/markdown.mjs";
import { ATTACK_TABLES } from "./attack-tables.mjs";
import { hardware } from "./numbers.mjs";
import { PAPER_TABLES } from "./paper-tables.mjs";
import { REQUEST_TABLES } from "./request-tables.mjs";
import { SIZE_TABLES } from "./size-tables.mjs";

/** @typedef {import("../../../bench/results/record.mjs").Run} Run */
/** @typedef {Record<string, { of: string, text: (report: any, run: Run) => string }>} Tables by name; `of` is the benchmark */

const RESULTS = "bench/results.json";
const BLOCK = /^(<!-- figures: (\S+) -->\n)[\s\S]*?^(<!-- end -->)$/gm;

/** @type {Tables} */
const TABLES = { ...REQUEST_TABLES, ...SIZE_TABLES, ...PAPER_TABLES, ...ATTACK_TABLES };

/** @param {Record<string, Run>} runs */
const runsTable = (runs) =>
  table(
    ["Benchmark", "Command", "Minutes", "Commit", "Hardware"],
    Object.entries(runs).map(([name, { command, minutes, commit, machine }]) => [
      code(name),
      code(command),
      minutes,
      commit.replace(/(?<=^\w{8})\w+/, ""),
      hardware(machine),
    ]),
  );

/** @param {string} name @param {Record<string, Run>} runs */
function tableOf(name, runs) {
  if (name === "runs") return runsTable(runs);
  const found = TABLES[name];
  if (found === undefined) throw new Error(`expected one of runs, ${Object.keys(TABLES).join(", ")}`);
  const run = runs[found.of];
  if (run === undefined)
    return `The results file has no report of this benchmark. \`npm run bench:results -- --only ${found.of}\` adds one.`;
  return found.text(run.report, run);
}

/**
 * @param {import("../reference/sources.mjs").Source[]} files
 * @returns {{ path: string, text: string }[]} the pages that have such tables, as they should be
 * @throws {Error} naming the page and the table
 */
export function pagesWithFigures(files) {
  const runs = JSON.parse(files.find(({ path }) => path === RESULTS)?.text ?? "{}");
  const pages = files.filter(({ path, text }) => path.endsWith(".md") && text.search(BLOCK) >= 0);
  return pages.map(({ path, text }) => ({
    path,
    text: text.replace(BLOCK, (_, begin, name, end) => {
      try {
        return `${begin}\n${tableOf(name, runs)}\n\n${end}`;
      } catch (error) {
        throw new Error(`${path}, figures ${name}: ${/** @type {Error} */ (error).message}`);
      }
    }),
  }));
}
