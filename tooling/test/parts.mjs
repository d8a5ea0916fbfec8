/**
 * The parts of the test suite, in order. Each has its own timeout and returns a count. A part whose program is missing
 * fails, because a suite that silently skips something proves nothing.
 */
import { spawnSync } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runSteps } from "../check/check.mjs";
import { runVitest } from "../check/unit.mjs";
import { requireBrowser } from "../setup/browser.mjs";
import { prepare } from "../setup/prepare.mjs";
import { closeScratch, openScratch, redoubtProgram, scratchEnvironment, scratchFlags } from "../setup/scratch.mjs";
import { projectRoot } from "../setup/workspaces.mjs";
import { countFromLastLine } from "./count.mjs";
import { ATTACK_TESTS, SLOW_UNIT_TESTS } from "./long-tests.mjs";
import { countMutants } from "./mutants.mjs";
import { countPlaywright } from "./playwright.mjs";
import { runGroup } from "./process-group.mjs";
import { countSimulation } from "./simulation.mjs";
import { countTorture } from "./torture.mjs";

/** @typedef {import("./count.mjs").Count} Count */
/** @typedef {{ name: string, group?: string, limitMs: number, run: (limitMs: number) => Promise<Count> }} Part */

const minuteMs = 60_000;
const LAST_RELEASE = "740c09da";
const playwright = "node_modules/@playwright/test/cli.js";
const playwrightConfig = "e2e/playwright.config.ts";

/** @returns {Promise<Count>} */
async function runSetUp() {
  await prepare(projectRoot, "all");
  return { passed: 1, failed: 0 };
}

/**
 * @param {number} seeds
 * @param {number} from
 * @returns {Part["run"]}
 */
function simulation(seeds, from) {
  return async (limitMs) => {
    if (!existsSync(redoubtProgram)) return { passed: 0, failed: 1, reason: "apps/cli/bin/redoubt.mjs does not exist" };
    const args = [redoubtProgram, "simulate", "--seeds", String(seeds), "--from", String(from), "--json"];
    const { code, output, reason } = await runGroup(process.execPath, args, { limitMs });
    return countSimulation(output, code, reason);
  };
}

/**
 * A program that brings up clusters of its own in a scratch place and ends with a line of JSON with its counts.
 * @param {string} path relative to the root
 * @param {string} name
 * @param {string[]} [further] flags
 * @param {(output: string, code: number, reason?: string) => Count} [count]
 * @returns {Part["run"]}
 */
function clusterProgram(path, name, further = [], count = countFromLastLine) {
  return async (limitMs) => {
    if (!existsSync(join(projectRoot, path))) return { passed: 0, failed: 1, reason: `${path} does not exist` };
    return inScratch(name, async (scratch) => {
      const environment = { ...process.env, ...scratchEnvironment(scratch) };
      const args = [join(projectRoot, path), ...scratchFlags(scratch), ...further, "--json"];
      const { code, output, reason } = await runGroup(process.execPath, args, { limitMs, environment });
      return count(output, code, reason);
    });
  };
}

/**
 * A vitest file that starts clusters in a scratch folder (e2e/cluster/harness.mjs).
 * @param {string} path relative to the root
 * @param {string} name
 * @param {Record<string, string>} [options] environment variables
 * @returns {Part["run"]}
 */
function clusterTests(path, name, options = {}) {
  return async (limitMs) => {
    if (!existsSync(join(projectRoot, path))) return { passed: 0, failed: 1, reason: `${path} does not exist` };
    return inScratch(name, ({ data, portBase }) => {
      const environment = { ...process.env, ...options, E2E_DATA: data, E2E_PORT_BASE: String(portBase) };
      return runVitest({ args: ["--config", "e2e/vitest.config.ts", path], limitMs, environment, reporter: "verbose" });
    });
  };
}

/**
 * A file of e2e/hosts. `--parts hosts` runs all of them.
 * @param {string} name of the part
 * @param {string} file without its ending
 * @param {number} minutes
 * @returns {Part}
 */
function hostPart(name, file, minutes) {
  /** @type {Part["run"]} */
  const run = async (limitMs) => {
    const count = await clusterTests(`e2e/hosts/${file}.e2e.ts`, "hosts")(limitMs);
    if (count.passed + count.failed > 0) return count;
    return { reason: "skipped, because test hosts need root and Linux namespaces", ...count };
  };
  return { name, group: "hosts", limitMs: minutes * minuteMs, run };
}

/** @param {number} limitMs @returns {Promise<Count>} */
async function runMutants(limitMs) {
  const args = ["tooling/mutants/run.mjs", "--seconds", "600"];
  const { code, output, reason } = await runGroup(process.execPath, args, { limitMs });
  return countMutants(output, code, reason);
}

/**
 * @param {number} cycles
 * @returns {Part["run"]}
 */
const tortureCycles = (cycles) =>
  clusterProgram("e2e/torture/torture.mjs", "torture", ["--cycles", String(cycles)], countTorture);

/**
 * @param {string} name
 * @param {(scratch: import("../setup/scratch.mjs").Scratch) => Promise<Count>} work
 * @returns {Promise<Count>}
 */
async function inScratch(name, work) {
  const scratch = await openScratch(name);
  let isGood = false;
  try {
    const count = await work(scratch);
    isGood = count.failed === 0;
    return count;
  } finally {
    const keepFolder = !isGood && process.env.CI !== "true";
    await closeScratch(scratch, { keepFolder });
    if (keepFolder) process.stderr.write(`data and logs kept in ${scratch.data}\n`);
  }
}

/**
 * @param {number} limitMs
 * @param {NodeJS.ProcessEnv} [variables]
 * @returns {Promise<Count>}
 */
async function runBrowserTests(limitMs, variables = {}) {
  if (!existsSync(join(projectRoot, playwrightConfig))) {
    return { passed: 0, failed: 1, reason: `${playwrightConfig} does not exist` };
  }
  const browser = await requireBrowser();
  const folder = mkdtempSync(join(tmpdir(), "redoubt-browser-"));
  const report = join(folder, "report.json");
  try {
    return await inScratch("browser", async (scratch) => {
      const environment = {
        ...process.env,
        ...scratchEnvironment(scratch),
        ...variables,
        REDOUBT_CHROMIUM: browser,
        PLAYWRIGHT_JSON_OUTPUT_NAME: report,
      };
      const args = [playwright, "test", "--config", playwrightConfig, "--reporter=list,json"];
      const { code, reason } = await runGroup(process.execPath, args, { limitMs, environment });
      return countPlaywright(existsSync(report) ? readFileSync(report, "utf8") : "", code, reason);
    });
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** @param {Record<string, string>} [options] */
const packageOnce = (options) => clusterTests("e2e/package/package.e2e.mjs", "package", options);

/** Only the browser tests that take minutes. @param {number} limitMs @returns {Promise<Count>} */
const runLongBrowserTests = (limitMs) => runBrowserTests(limitMs, { REDOUBT_LONG_TESTS: "yes" });

/** @param {string[]} files @param {number} limitMs @returns {Promise<Count>} */
function runLongUnitTests(files, limitMs) {
  return runVitest({ args: files, limitMs, environment: { ...process.env, REDOUBT_LONG_TESTS: "yes" } });
}

/** Upgrades a running cluster of the last release, which is built from the repository's history. @type {Part["run"]} */
async function runShortUpgrade(limitMs) {
  const isAtHand = spawnSync("git", ["cat-file", "-e", `${LAST_RELEASE}^{commit}`], { cwd: projectRoot }).status === 0;
  if (!isAtHand && !process.env.E2E_RELEASE_FOLDER)
    return { passed: 0, failed: 0, reason: `skipped, because the Git history lacks the release ${LAST_RELEASE}` };
  const options = { E2E_RELEASE: LAST_RELEASE, E2E_UPGRADE: "running" };
  return clusterTests("e2e/upgrade/upgrade.e2e.mjs", "upgrade", options)(limitMs);
}

/** @type {Part[]} what `npm test` runs */
export const usualParts = [
  { name: "set-up", limitMs: 8 * minuteMs, run: runSetUp },
  { name: "check", limitMs: 3 * minuteMs, run: () => runSteps(undefined) },
  { name: "unit", limitMs: 15 * minuteMs, run: (limitMs) => runVitest({ args: [], limitMs }) },
  // Every kind of fault must happen in these seeds, and the first hundred lack B5.
  { name: "simulate", limitMs: 5 * minuteMs, run: simulation(100, 101) },
  { name: "cluster", limitMs: 9 * minuteMs, run: clusterTests("e2e/service/cluster.e2e.mjs", "cluster") },
  { name: "conduit", limitMs: 4 * minuteMs, run: clusterTests("e2e/conduit/conduit.e2e.mjs", "conduit") },
  { name: "browser", limitMs: 10 * minuteMs, run: (limitMs) => runBrowserTests(limitMs) },
  hostPart("hosts-short", "short", 5),
];

/** @type {Part[]} what `npm run test:full` adds. The limits are for tests that hang: cores differ twofold in speed. */
export const furtherParts = [
  { name: "recovery", limitMs: 10 * minuteMs, run: clusterTests("e2e/failover/recovery.e2e.mjs", "recovery") },
  { name: "upgrade-short", limitMs: 16 * minuteMs, run: runShortUpgrade },
  { name: "health", limitMs: 22 * minuteMs, run: clusterTests("e2e/monitoring/health.e2e.ts", "health") },
  { name: "failures", limitMs: 12 * minuteMs, run: clusterTests("e2e/conduit/failures.e2e.ts", "failures") },
  { name: "reads", limitMs: 16 * minuteMs, run: clusterTests("e2e/conduit/reads.e2e.ts", "reads") },
  { name: "rules", limitMs: 10 * minuteMs, run: clusterTests("e2e/screening/rules.e2e.ts", "rules") },
  {
    name: "signatures",
    limitMs: 12 * minuteMs,
    run: clusterTests("e2e/screening/signatures.e2e.ts", "signatures"),
  },
  { name: "unit-more", limitMs: 40 * minuteMs, run: (limitMs) => runLongUnitTests(SLOW_UNIT_TESTS, limitMs) },
  { name: "remote", limitMs: 10 * minuteMs, run: clusterTests("e2e/access/remote.e2e.ts", "remote") },
  { name: "join", limitMs: 10 * minuteMs, run: clusterTests("e2e/hosts/join.e2e.ts", "join") },
  {
    name: "settings",
    limitMs: 16 * minuteMs,
    run: clusterTests("e2e/hosts/settings.e2e.ts", "settings"),
  },
  { name: "moves", limitMs: 16 * minuteMs, run: clusterTests("e2e/hosts/moves.e2e.ts", "moves") },
  { name: "tracing", limitMs: 50 * minuteMs, run: clusterTests("e2e/monitoring/tracing.e2e.ts", "tracing") },
  { name: "replay", limitMs: 10 * minuteMs, run: clusterTests("e2e/screening/replay.e2e.mjs", "replay") },
  {
    name: "history",
    limitMs: 40 * minuteMs,
    run: clusterTests("e2e/history/history.e2e.ts", "history"),
  },
  { name: "basic", limitMs: 10 * minuteMs, run: clusterTests("e2e/service/basic.e2e.mjs", "basic") },
  {
    name: "containment",
    limitMs: 10 * minuteMs,
    run: clusterTests("e2e/containment/containment.e2e.mjs", "containment"),
  },
  {
    name: "confinement",
    limitMs: 10 * minuteMs,
    run: clusterTests("e2e/sandbox/confinement.e2e.mjs", "confinement"),
  },
  {
    name: "separation",
    limitMs: 16 * minuteMs,
    run: clusterTests("e2e/sandbox/separation.e2e.ts", "separation"),
  },
  hostPart("test-hosts", "network", 10),
  hostPart("hosts-five", "five-hosts", 30),
  hostPart("hosts-failover", "failover", 50),
  hostPart("hosts-replace", "replace", 24),
  hostPart("hosts-backup", "backup", 24),
  hostPart("hosts-rotation", "rotation", 24),
  hostPart("hosts-growth", "growth", 40),
  { name: "kubernetes", limitMs: 60 * minuteMs, run: clusterTests("e2e/kubernetes/kubernetes.e2e.ts", "kubernetes") },
  {
    name: "kubernetes-upgrade",
    limitMs: 60 * minuteMs,
    run: clusterTests("e2e/kubernetes/upgrade.e2e.ts", "kubernetes-upgrade"),
  },
  { name: "package", limitMs: 10 * minuteMs, run: packageOnce() },
  {
    name: "external-databases",
    limitMs: 10 * minuteMs,
    run: clusterTests("e2e/storage/external-databases.e2e.mjs", "external-databases"),
  },
  {
    name: "durable-parts",
    limitMs: 60 * minuteMs,
    run: clusterTests("e2e/storage/durable-parts", "durable-parts"),
  },
  { name: "stores", limitMs: 10 * minuteMs, run: clusterTests("e2e/storage/stores.e2e.ts", "stores") },
  { name: "wipe", limitMs: 10 * minuteMs, run: clusterTests("e2e/storage/wipe.e2e.mjs", "wipe") },
  {
    name: "retention",
    limitMs: 20 * minuteMs,
    run: clusterTests("e2e/storage/retention.e2e.ts", "retention"),
  },
  {
    name: "import-export",
    limitMs: 40 * minuteMs,
    run: clusterTests("e2e/storage/import-export.e2e.ts", "import-export"),
  },
  {
    name: "retention-bench",
    limitMs: 120 * minuteMs,
    run: clusterProgram("bench/retention.mjs", "retention-bench"),
  },
  {
    name: "accounts",
    limitMs: 16 * minuteMs,
    run: clusterTests("e2e/access/accounts.e2e.ts", "accounts"),
  },
  {
    name: "repair",
    limitMs: 60 * minuteMs,
    run: clusterTests("e2e/repair", "repair", { E2E_RELEASE: "ff5652bd" }),
  },
  { name: "users", limitMs: 10 * minuteMs, run: clusterTests("e2e/access/users.e2e.mjs", "users") },
  { name: "backup", limitMs: 16 * minuteMs, run: clusterTests("e2e/backup/backup.e2e.mjs", "backup") },
  {
    name: "backup-layouts",
    limitMs: 30 * minuteMs,
    run: clusterTests("e2e/backup/backup-layouts.e2e.ts", "backup-layouts"),
  },
  { name: "backup-s3", limitMs: 50 * minuteMs, run: clusterTests("e2e/backup/s3", "backup-s3") },
  { name: "upgrade", limitMs: 40 * minuteMs, run: clusterTests("e2e/upgrade/upgrade.e2e.mjs", "upgrade") },
  {
    name: "upgrade-742ba4d",
    limitMs: 40 * minuteMs,
    run: clusterTests("e2e/upgrade/upgrade.e2e.mjs", "upgrade", { E2E_RELEASE: "742ba4d" }),
  },
  {
    name: "upgrade-ff5652bd",
    limitMs: 40 * minuteMs,
    run: clusterTests("e2e/upgrade/upgrade.e2e.mjs", "upgrade", { E2E_RELEASE: "ff5652bd" }),
  },
  {
    name: "upgrade-740c09da",
    limitMs: 40 * minuteMs,
    run: clusterTests("e2e/upgrade/upgrade.e2e.mjs", "upgrade", { E2E_RELEASE: "740c09da" }),
  },
  {
    name: "index-builds",
    limitMs: 100 * minuteMs,
    run: clusterTests("e2e/storage/index-builds.e2e.ts", "index-builds"),
  },
  { name: "versions", limitMs: 10 * minuteMs, run: clusterTests("e2e/deployment/versions.e2e.mjs", "versions") },
  { name: "author", limitMs: 10 * minuteMs, run: clusterTests("e2e/deployment/author.e2e.mjs", "author") },
  { name: "attack", limitMs: 24 * minuteMs, run: (limitMs) => runLongUnitTests(ATTACK_TESTS, limitMs) },
  { name: "drills", limitMs: 60 * minuteMs, run: clusterProgram("tooling/test/drills.mjs", "drills") },
  {
    name: "convictions",
    limitMs: 12 * minuteMs,
    run: clusterTests("e2e/containment/convictions.e2e.mjs", "convictions"),
  },
  { name: "learning", limitMs: 30 * minuteMs, run: clusterProgram("bench/learning/run.mjs", "learning", ["--flood"]) },
  { name: "under-attack", limitMs: 40 * minuteMs, run: clusterProgram("bench/attack/run.mjs", "under-attack") },
  { name: "package-git", limitMs: 30 * minuteMs, run: packageOnce({ E2E_FROM_GIT: "yes" }) },
  { name: "package-node-22", limitMs: 12 * minuteMs, run: packageOnce({ E2E_NODE: "22" }) },
  { name: "package-node-24", limitMs: 12 * minuteMs, run: packageOnce({ E2E_NODE: "24" }) },
  { name: "browser-more", limitMs: 60 * minuteMs, run: runLongBrowserTests },
  {
    name: "degrees-changed",
    limitMs: 16 * minuteMs,
    run: clusterTests("e2e/replication/change-degrees.e2e.mjs", "change-degrees"),
  },
  {
    name: "degrees-staged",
    limitMs: 24 * minuteMs,
    run: clusterTests("e2e/replication/staged-degrees.e2e.mjs", "staged-degrees"),
  },
  {
    name: "degrees-from-one",
    limitMs: 12 * minuteMs,
    run: clusterTests("e2e/replication/degrees-from-one.e2e.ts", "degrees-from-one"),
  },
  { name: "takeovers", limitMs: 30 * minuteMs, run: clusterTests("e2e/failover/takeovers.e2e.mjs", "takeovers") },
  {
    name: "manager-takeovers",
    limitMs: 30 * minuteMs,
    run: clusterTests("e2e/failover/manager-takeovers.e2e.mjs", "manager-takeovers"),
  },
  {
    name: "rejuvenation",
    limitMs: 24 * minuteMs,
    run: clusterTests("e2e/replication/rejuvenation.e2e.mjs", "rejuvenation"),
  },
  { name: "effects", limitMs: 16 * minuteMs, run: clusterTests("e2e/effects/effects.e2e.mjs", "effects") },
  { name: "providers", limitMs: 20 * minuteMs, run: clusterTests("e2e/effects/providers.e2e.ts", "providers") },
  { name: "isolation", limitMs: 10 * minuteMs, run: clusterTests("e2e/sandbox/isolation.e2e.mjs", "isolation") },
  {
    name: "degrees",
    limitMs: 10 * minuteMs,
    run: clusterTests("e2e/replication/degrees.e2e.mjs", "degrees", { E2E_FAULTS: "1" }),
  },
  { name: "torture", limitMs: 10 * minuteMs, run: tortureCycles(6) },
  { name: "degrees-more", limitMs: 16 * minuteMs, run: clusterTests("e2e/replication/degrees.e2e.mjs", "degrees") },
  { name: "outages", limitMs: 40 * minuteMs, run: clusterTests("e2e/monitoring/outages.e2e.mjs", "outages") },
  { name: "incidents", limitMs: 12 * minuteMs, run: clusterTests("e2e/monitoring/incidents.e2e.mjs", "incidents") },
  {
    name: "containment-more",
    limitMs: 40 * minuteMs,
    run: clusterTests("e2e/containment/containment.e2e.mjs", "containment", { E2E_ATTEMPTS: "100" }),
  },
  { name: "busy", limitMs: 24 * minuteMs, run: clusterTests("e2e/containment/busy.e2e.mjs", "busy") },
  { name: "torture-more", limitMs: 50 * minuteMs, run: tortureCycles(100) },
  { name: "mutants", limitMs: 60 * minuteMs, run: runMutants },
  { name: "simulate-more", limitMs: 60 * minuteMs, run: simulation(3000, 201) },
];
