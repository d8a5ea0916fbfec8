/** No honest client or server is blamed on a machine that six other processes keep busy. E2E_REQUESTS sets the number of requests. */

import { beforeAll } from "vitest";
import { checkShutdown, countFrom, useCluster } from "../harness/suite.ts";
import { checkHonestLoad, checkStoppedServer, checkTrueLoop } from "./busy-check.ts";
import { startBusyLoops } from "./busy-loops.ts";
import { FRAIL } from "./steps.ts";

const LOOPS = 6;

beforeAll(() => startBusyLoops(LOOPS).end);
const cluster = useCluster(FRAIL);
const { caller } = cluster;

checkHonestLoad(cluster, caller, countFrom("E2E_REQUESTS", 2_000));
checkStoppedServer(cluster, caller);
checkTrueLoop(cluster, caller);
checkShutdown(cluster);
