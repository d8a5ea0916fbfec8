/** The main path on one cluster: the client contract, status, an attack, kills under load, drills, and a power cut. */
import { checkAttack } from "./attack-check.mjs";
import { checkBlocks } from "./blocks-check.mjs";
import { checkEndedCertificates } from "./certificates-check.mjs";
import { checkCommands } from "./command-checks.mjs";
import { checkContract } from "./contract-checks.mjs";
import { checkDrills } from "./drill-checks.mjs";
import { checkKillsUnderLoad, checkPowerCut } from "./fault-checks.mjs";
import { checkForensics } from "./forensics-check.mjs";
import { checkProxy, PROXY_FLAGS } from "./proxy-check.mjs";
import { checkMasters, checkStatus, checkVersions } from "./state-checks.mjs";
import { checkFirstStart, checkShutdown, useCluster } from "../cluster/harness.mjs";

const cluster = useCluster(PROXY_FLAGS);
const { place, caller } = cluster;

checkFirstStart(cluster);
const transferId = checkContract(caller);
checkStatus(place, "optimized", transferId);
checkVersions(place, transferId);
const attacked = checkAttack(place, caller);
checkForensics(place, "after the attack", [attacked]);
checkBlocks(place, caller, attacked);
checkProxy(place, caller);
checkCommands(place, transferId, attacked);
const killed = checkKillsUnderLoad(place, caller, [
  "the execution server that holds the leases",
  "a state replica",
  "the Paxos leader",
]);
checkMasters(place, "after the kills", [killed]);
checkDrills(place, ["A1", "A4", "A12", "F1", "F2"]);
checkEndedCertificates(place, caller);
const restarted = checkPowerCut(place, caller, []);
checkForensics(place, "after the power cut", [attacked, restarted], { status: "invalid" });
checkMasters(place, "after the power cut", [restarted]);
checkShutdown(cluster);
