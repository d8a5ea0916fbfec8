/**
 * A compromised execution server, which the manager starts in place of an honest one on an audited command. The first
 * argument selects the behaviour and the second its variant. It starts misbehaving on SIGUSR2.
 */
import { join } from "node:path";
import { runProgram } from "../start/run-program.ts";

runProgram(join(import.meta.dirname, "..", "servers", "compromised-server.cjs"));
