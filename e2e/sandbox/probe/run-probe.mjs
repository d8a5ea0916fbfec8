/** Runs the probe inside a process through Node's inspector, and prints the result: `run-probe.mjs URL < targets.json`. */
import { json } from "node:stream/consumers";
import { printEvaluated } from "../../../tooling/test/inspector/session.mjs";
import { probe } from "./probe.mjs";

await printEvaluated(process.argv[2] ?? "", `(${probe})(${JSON.stringify(await json(process.stdin))})`);
