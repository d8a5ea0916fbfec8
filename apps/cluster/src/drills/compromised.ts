/**
 * A compromised execution server, started by an audited order of the manager in place of an honest one. The first word
 * behind the file's name says which behaviour it has, the second which form of it; it begins at SIGUSR2.
 */
import { join } from "node:path";
import { runProgram } from "../start/run-program.ts";

runProgram(join(import.meta.dirname, "..", "servers", "compromised-server.cjs"));
