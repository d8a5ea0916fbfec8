/** Runs the probe inside a process through Node's inspector, and prints the result: `run-probe.mjs URL < targets.json`. */
import { json } from "node:stream/consumers";
import { evaluate } from "../../../tooling/test/inspector/session.mjs";
import { probe } from "./probe.mjs";

const reached = await evaluate(process.argv[2] ?? "", `(${probe})(${JSON.stringify(await json(process.stdin))})`);
process.stdout.write(JSON.stringify(reached), () => process.exit());
