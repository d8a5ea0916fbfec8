/**
 * The entry point of every server process. `main.cjs <component>` runs that component's program from the same folder,
 * with settings from the environment. The build runs it with `--keep-code` to save the code cache.
 */
import { dirname, join } from "node:path";
import { keepCode, nameEnvironment } from "./load-bundle.ts";
import { runProgram } from "./run-program.ts";

const [, self = "", component = "", flag] = process.argv;
const file = join(dirname(self), `${component}.cjs`);
nameEnvironment();
if (flag === "--keep-code") keepCode(file);
else runProgram(file);
