/** Evaluates the shipped alert rules on scraped pages, with `promtool` from Debian's package `prometheus`. */
import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

const RULES = join(import.meta.dirname, "../../deploy/prometheus/redoubt.rules.yml");
/** As in deploy/prometheus/prometheus.yml. */
export const SCRAPE_SECONDS = 5;

export const NO_PROMTOOL = spawnSync("promtool", ["--version"]).error
  ? "promtool is not installed (apt install prometheus)"
  : null;

/** Throws if Prometheus would reject the page, or if it breaks the naming conventions. */
export function checkMetrics(page: string): void {
  const { status, stdout, stderr } = spawnSync("promtool", ["check", "metrics"], { input: page, encoding: "utf8" });
  if (status !== 0) throw new Error(`promtool check metrics: ${stdout}${stderr}`);
}

function samplesOf(page: string): Map<string, string> {
  return new Map([...page.matchAll(/^([a-z].*) (\S+)$/gm)].map(([, series = "", value = ""]) => [series, value]));
}

/** Prometheus adds `up` to a page of Redoubt's metrics. */
const withUp = (page: string): string => (/^redoubt_/m.test(page) ? `${page}\nup{job="redoubt"} 1\n` : page);

/** The names of the alerts that fire at the last of these consecutive scrapes, sorted. */
export function firingAlerts(pages: readonly string[]): string[] {
  const scrapes = pages.map(withUp).map(samplesOf);
  const names = new Set(scrapes.flatMap((samples) => [...samples.keys()]));
  const alerts = [...readFileSync(RULES, "utf8").matchAll(/alert: (\w+)/g)].map(([, name = ""]) => name);
  // The test expects that nothing fires, so promtool names each alert that does.
  const test = {
    interval: `${SCRAPE_SECONDS}s`,
    input_series: [...names].map((series) => ({
      series,
      values: scrapes.map((samples) => samples.get(series) ?? "stale").join(" "),
    })),
    alert_rule_test: alerts.map((alertname) => ({ alertname, eval_time: `${(pages.length - 1) * SCRAPE_SECONDS}s` })),
  };
  const folder = mkdtempSync(join(tmpdir(), "redoubt-promtool-"));
  const file = join(folder, "test.yml");
  writeFileSync(file, JSON.stringify({ rule_files: [RULES], evaluation_interval: test.interval, tests: [test] }));
  const { status, stdout, stderr } = spawnSync("promtool", ["test", "rules", file], { encoding: "utf8" });
  rmSync(folder, { recursive: true });
  const firing = [...`${stdout}${stderr}`.matchAll(/alertname: ?(\w+), time/g)].map(([, name = ""]) => name);
  if (status !== 0 && firing.length === 0) throw new Error(`promtool test rules: ${stdout}${stderr}`);
  return [...new Set(firing)].sort();
}
