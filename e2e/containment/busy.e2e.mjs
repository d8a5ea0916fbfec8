/** No honest client or server is blamed on a machine that six other processes keep busy. E2E_REQUESTS sets the number of requests. */

import { beforeAll } from "vitest";
import { startBusyLoops } from "./busy-loops.mjs";
import { checkHonestLoad, checkStoppedServer, checkTrueLoop } from "./busy-check.mjs";
import { checkFirstStart, checkShutdown, countFrom, useCluster } from "../cluster/harness.mjs";
import { projectRoot } from "../cluster/place.mjs";

const LOOPS = 6;

beforeAll(() => startBusyLoops(LOOPS).end);
const cluster = useCluster(["--app", `${projectRoot}e2e/applications/frail`, "--production"]);
const { place, caller } = cluster;

checkFirstStart(cluster);
checkHonestLoad(place, caller, countFrom("E2E_REQUESTS", 2_000));
checkStoppedServer(place, caller);
checkTrueLoop(place, caller);
checkShutdown(cluster);
