/** The main path on one cluster: the client contract, status, an attack, kills under load, drills, and a power cut. */
import { checkAttack } from "../checks/attack-check.mjs";
import { checkBlocks } from "../checks/blocks-check.mjs";
import { checkEndedCertificates } from "../checks/certificates-check.mjs";
import { checkCommands } from "../checks/command-checks.mjs";
import { checkContract } from "../checks/contract-checks.mjs";
import { checkDrills } from "../checks/drill-checks.mjs";
import { checkKillsUnderLoad, checkPowerCut } from "../checks/fault-checks.mjs";
import { checkForensics } from "../checks/forensics-check.mjs";
import { checkProxy, PROXY_FLAGS } from "../checks/proxy-check.mjs";
import { checkMasters, checkStatus, checkVersions } from "../checks/state-checks.mjs";
import { checkFirstStart, checkShutdown, useCluster } from "../harness.mjs";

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
