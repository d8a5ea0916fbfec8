/** A compromised acceptance test server (drills B1 and B2 in the basic profile). Its argument names the behaviour. */
import { runAcceptanceTestServer } from "../acceptance-test-server/acceptance-test-server.ts";
import { readServerEnvironment } from "../env.ts";
import { lyingSender } from "./lying-sender.ts";

const environment = readServerEnvironment();
await runAcceptanceTestServer(environment, lyingSender(environment, process.argv[2] ?? ""));
