/** The format of bench/results.json: for each benchmark its latest report, and how it was made. */

/**
 * @typedef {object} Run
 * @property {string} command
 * @property {string} commit with a plus if files had been changed
 * @property {string} date
 * @property {{ cpu: string, cores: number, memoryGiB: number, node: string }} machine
 * @property {number} minutes
 * @property {string} [against] the commit of the other version
 * @property {any} report what the command printed with `--json`; a list if that was several lines
 */

const DIGITS = 4;

/**
 * A missed target is a result, so the exit code does not decide.
 * @param {string} output of a benchmark with `--json`
 * @returns {Run["report"]}
 * @throws {Error} if it has no report
 */
export function reportIn(output) {
  const lines = output.trimEnd().split("\n");
  const reports = lines.slice(lines.findLastIndex((line) => !line.startsWith("{")) + 1).map((line) => JSON.parse(line));
  if (reports.length === 0) throw new Error("it ended without a report");
  const failure = reports.find(({ error }) => error !== undefined);
  if (failure) throw new Error(failure.error);
  return reports.length === 1 ? reports[0] : reports;
}

/** One line for each field of a run, so that a diff shows which runs are new. @param {Record<string, Run>} runs */
export function textOf(runs) {
  /** @param {string} _ @param {unknown} value */
  const round = (_, value) =>
    typeof value === "number" && !Number.isInteger(value) ? Number(value.toPrecision(DIGITS)) : value;
  /** @param {Run} run */
  const fieldsOf = (run) =>
    Object.entries(run).map(([field, value]) => `    "${field}": ${JSON.stringify(value, round)}`);
  const entries = Object.entries(runs).map(([name, run]) => `  "${name}": {\n${fieldsOf(run).join(",\n")}\n  }`);
  return `{\n${entries.join(",\n")}\n}\n`;
}
