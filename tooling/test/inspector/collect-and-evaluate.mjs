/** Has a process collect its garbage, and prints the value of an expression in it: `collect-and-evaluate.mjs URL EXPRESSION`. */
import { printEvaluated } from "./session.mjs";

const [url = "", expression = ""] = process.argv.slice(2);
await printEvaluated(url, expression, ["HeapProfiler.collectGarbage"]);
