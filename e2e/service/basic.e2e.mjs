/** The basic profile, which has separate acceptance test servers: the client contract, an attack, and a kill under load. */
import { checkAttack } from "./attack-check.mjs";
import { checkContract } from "./contract-checks.mjs";
import { checkKillsUnderLoad } from "./fault-checks.mjs";
import { checkStatus, checkVersions } from "./state-checks.mjs";
import { checkFirstStart, checkShutdown, useCluster } from "../cluster/harness.mjs";

const FLAGS = ["--profile", "basic"];

const cluster = useCluster(FLAGS);
const { place, caller } = cluster;

checkFirstStart(cluster);
const transferId = checkContract(caller);
checkStatus(place, "basic", transferId);
checkVersions(place, transferId);
checkAttack(place, caller);
checkKillsUnderLoad(place, caller, ["an acceptance test server"]);
checkShutdown(cluster);
