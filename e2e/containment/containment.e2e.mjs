/**
 * The most that one request or compromised servers can do, with an application that crashes or hangs on demand (e2e/applications/frail). E2E_ATTEMPTS
 * sets the number of attacks on one client, and adds the checks of held requests.
 */
import { checkFlood } from "./flood-check.mjs";
import { checkHang } from "./hang-check.mjs";
import { checkHold } from "./hold-check.mjs";
import { checkOneClient } from "./one-client-check.mjs";
import { checkPoison } from "./poison-check.mjs";
import { checkUntestable } from "./untestable-check.mjs";
import { check, checkFirstStart, checkShutdown, countFrom, useCluster } from "../cluster/harness.mjs";
import { projectRoot } from "../cluster/place.mjs";
import { setScene } from "../cluster/scenes.mjs";

const cluster = useCluster(["--app", `${projectRoot}e2e/applications/frail`, "--production"]);
const { place, caller } = cluster;

checkFirstStart(cluster);
checkPoison(place, caller, {
  operation: "end-worker",
  ends: "its worker",
  client: "poisoner-of-workers",
  address: "127.9.0.11",
  counter: 399,
});
checkHang(place, caller);
checkUntestable(place, caller);
// The browser tests hold, release and confirm requests as well.
if (process.env.E2E_ATTEMPTS) checkHold(place, caller);
const escapable = check("every execution server is replaced by one with a sandbox escape", () => setScene(place, "S1"));
checkPoison(place, caller, {
  operation: "end-server",
  ends: "the whole execution server",
  client: "poisoner-of-servers",
  address: "127.9.0.12",
  counter: 400,
  needs: [escapable],
});
checkFlood(place, caller, escapable);
checkOneClient(place, caller, countFrom("E2E_ATTEMPTS", 20));
checkShutdown(cluster);
