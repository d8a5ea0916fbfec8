/**
 * Fair when busy: a cluster of its own on a machine on which six processes compute for ever, from its first start on. Called with
 * `--data <empty folder> --port-base <number> [--requests <n>] [--json]`; ends with one line of JSON with the counts.
 */
import { checkHonestLoad, checkStoppedServer, checkTrueLoop } from "./busy-check.mjs";
import { startBusyLoops } from "./busy-loops.mjs";
import { projectRoot } from "./place.mjs";
import { runSession } from "./session.mjs";

const LOOPS = 6;
const flag = process.argv.indexOf("--requests");
const requests = flag < 0 ? 2_000 : Number(process.argv[flag + 1]);

const loops = startBusyLoops(LOOPS);
try {
  await runSession(["--app", `${projectRoot}e2e/frail`, "--production"], async ({ checks, place, caller }) => {
    await checkHonestLoad(checks, place, caller, requests);
    await checkStoppedServer(checks, place, caller);
    await checkTrueLoop(checks, place, caller);
  });
} finally {
  loops.end();
}
