/**
 * The parent of a host's only node agent: `node-keeper.js COMMAND...` runs the agent with its own environment, and restarts
 * it whenever it exits. The agent's servers keep running meanwhile.
 */
import { existsSync } from "node:fs";
import { NODE_KEEPER } from "@redoubt/shared";
import { createLogger } from "./adapters/logging/index.ts";
import { ProcessSupervisor } from "./adapters/supervisor/index.ts";
import { readServerEnvironment, wholeEnvironment } from "./env.ts";
import { REMOVED_EXIT_CODE } from "./node-agent/agent-start.ts";
import { dataLayout } from "./runtime/data-layout.ts";

const PAUSE_FIRST_MS = 100;
const PAUSE_MAX_MS = 10_000;
/** An agent that lived this long is restarted at once. */
const SETTLED_AFTER_MS = 10_000;
const LOG_CHECK_MS = 600_000;

const { data, server: name, logLevel } = readServerEnvironment();
const [, , command = "", ...words] = process.argv;
const layout = dataLayout(data);
const log = createLogger({ name: NODE_KEEPER, level: logLevel });
let startedAtMs = 0;
let pauseMs = 0;

const supervisor = new ProcessSupervisor({
  runDirectory: layout.run,
  logDirectory: layout.logs,
  onEnd: (_record, end) => {
    if (end.exitCode === REMOVED_EXIT_CODE) process.exit(REMOVED_EXIT_CODE);
    log.warn({ node: name, ...end }, "the node agent exited");
    startLater();
  },
});

function startLater(): void {
  const isSettled = performance.now() - startedAtMs > SETTLED_AFTER_MS;
  pauseMs = isSettled ? 0 : Math.min(PAUSE_MAX_MS, Math.max(PAUSE_FIRST_MS, 2 * pauseMs));
  setTimeout(start, pauseMs);
}

async function start(): Promise<void> {
  if (existsSync(layout.ending)) process.exit(0);
  startedAtMs = performance.now();
  try {
    if (!supervisor.adopt(name))
      await supervisor.start({ name, command, arguments: words, environment: wholeEnvironment() });
  } catch (error) {
    log.error({ node: name, error: error instanceof Error ? error.message : error }, "the node agent did not start");
    startLater();
  }
}

// This timer also keeps the process alive, which a detached child does not.
setInterval(() => void supervisor.limitLogs([NODE_KEEPER]).catch(() => undefined), LOG_CHECK_MS);
await start();
