/** The main path on one cluster: the client contract, status, an attack, kills under load, drills, and a power cut. */
import { expect } from "vitest";
import { check, checkShutdown, useCluster } from "../harness/suite.ts";
import { checkAttack } from "./attack-check.ts";
import { checkBlocks } from "./blocks-check.ts";
import { checkEndedCertificates } from "./certificates-check.ts";
import { checkCommands } from "./command-checks.ts";
import { checkContract } from "./contract-checks.ts";
import { checkDrills } from "./drill-checks.ts";
import { checkBusyManager, checkKillsUnderLoad, checkPowerCut } from "./fault-checks.ts";
import { checkForensics } from "./forensics-check.ts";
import { checkMasters, checkStatus, checkVersions } from "./state-checks.ts";

const cluster = useCluster();
const { caller } = cluster;

check("the first start prints the client, the console and the data folder", async () =>
  expect(Object.keys(await cluster.firstStart()).sort()).toEqual(["client", "console", "data"]),
);
const transferId = checkContract(caller);
checkStatus(cluster, "optimized", transferId);
checkVersions(cluster, transferId);
const attacked = checkAttack(cluster, caller);
checkForensics(cluster, "after the attack", [attacked]);
checkBlocks(cluster, caller, attacked);

checkCommands(cluster, transferId, attacked);
const killed = checkKillsUnderLoad(cluster, caller, [
  "the execution server that holds the leases",
  "a state replica",
  "the Paxos leader",
]);
checkMasters(cluster, "after the kills", [killed]);
checkDrills(cluster, ["A1", "A4", "A12", "F1", "F2"]);
checkBusyManager(cluster);
checkEndedCertificates(cluster, caller);
const restarted = checkPowerCut(cluster, caller, []);
checkForensics(cluster, "after the power cut", [attacked, restarted], { status: "invalid" });
checkMasters(cluster, "after the power cut", [restarted]);
checkShutdown(cluster);
