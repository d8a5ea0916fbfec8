/**
 * A compromised state replica (drills B1 to B7), which the manager starts in place of the honest one on an audited
 * command. Its argument names the behaviour.
 */
import { readServerEnvironment } from "../env.ts";
import { runStateReplica } from "../state-replica/state-replica.ts";
import { lyingSender } from "./lying-sender.ts";

/** A replica reports on its copies only when it scrubs. */
const SCRUB_PERIOD_MS = 15_000;

const environment = readServerEnvironment();
const settings = { ...environment.settings, scrubPeriodMs: String(SCRUB_PERIOD_MS) };
await runStateReplica({ ...environment, settings }, { sent: lyingSender(environment, process.argv[2] ?? "") });
