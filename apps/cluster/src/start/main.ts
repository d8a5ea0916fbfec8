/**
 * The entry point of every server process. `main.cjs <component>` runs that component's program from the same folder,
 * with settings from the environment. The build runs it with `--keep-code` to save the code cache, and then
 * with `--check-code`, which fails unless the program loads from that cache.
 */
import assert from "node:assert";
import { dirname, join } from "node:path";
import { keepCode, loadBundle } from "./load-bundle.ts";
import { runProgram } from "./run-program.ts";

const [, self = "", component = "", flag] = process.argv;
const file = join(dirname(self), `${component}.cjs`);
if (flag === "--keep-code") keepCode(file);
else if (flag === "--check-code") assert(loadBundle(file).isFromCache, `V8 rejects the code cache of ${component}`);
else runProgram(file);
