/**
 * One server process: `main.cjs <component>` runs the program of that component, which lies beside it; settings come from
 * the environment. The build runs it with `--keep-code` to have the program's code kept.
 */
import { dirname, join } from "node:path";
import { keepCode, nameEnvironment } from "./load-bundle.ts";
import { runProgram } from "./run-program.ts";

const [, self = "", component = "", flag] = process.argv;
const file = join(dirname(self), `${component}.cjs`);
nameEnvironment();
if (flag === "--keep-code") keepCode(file);
else runProgram(file);
