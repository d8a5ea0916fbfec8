/** The basic profile, which has separate acceptance test servers: the client contract, attacks, a proxy, and a kill under load. */
import { checkShutdown, useCluster } from "../harness/suite.ts";
import { checkAttack } from "./attack-check.ts";
import { checkContract } from "./contract-checks.ts";
import { checkKillsUnderLoad } from "./fault-checks.ts";
import { checkProxy, PROXY_FLAGS } from "./proxy-check.ts";
import { checkStatus, checkVersions } from "./state-checks.ts";

const FLAGS = ["--profile", "basic", ...PROXY_FLAGS];

const cluster = useCluster(FLAGS);
const { caller } = cluster;

const transferId = checkContract(caller);
checkStatus(cluster, "basic", transferId);
checkVersions(cluster, transferId);
checkAttack(cluster, caller);
checkProxy(cluster, caller);
checkKillsUnderLoad(cluster, caller, ["an acceptance test server"]);
checkShutdown(cluster);
