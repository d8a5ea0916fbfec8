/**
 * The most that one request or compromised servers can do, with an application that crashes or hangs on demand (e2e/applications/frail). E2E_ATTEMPTS
 * sets the number of attacks on one client.
 */
import { check, checkShutdown, countFrom, useCluster } from "../harness/suite.ts";
import { checkFlood } from "./flood-check.ts";
import { checkHang } from "./hang-check.ts";
import { checkHold } from "./hold-check.ts";
import { checkOneClient } from "./one-client-check.ts";
import { checkPoison } from "./poison-check.ts";
import { FRAIL, setScene } from "./steps.ts";
import { checkUntestable } from "./untestable-check.ts";

const cluster = useCluster(FRAIL);
const { caller } = cluster;

checkPoison(cluster, caller, {
  operation: "end-worker",
  ends: "its worker",
  client: "poisoner-of-workers",
  address: "127.9.0.11",
  counter: 399,
});
checkHang(cluster, caller);
checkUntestable(cluster, caller);
checkHold(cluster, caller);
const escapable = check("every execution server is replaced by one with a sandbox escape", () =>
  setScene(cluster, "S1"),
);
checkPoison(cluster, caller, {
  operation: "end-server",
  ends: "the whole execution server",
  client: "poisoner-of-servers",
  address: "127.9.0.12",
  counter: 400,
  needs: [escapable],
});
checkFlood(cluster, caller, escapable);
checkOneClient(cluster, caller, countFrom("E2E_ATTEMPTS", 20));
checkShutdown(cluster);
