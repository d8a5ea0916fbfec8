/** Three hosts join, and the first loses power under load. The time limits suit a slow machine; failover.e2e.ts has strict ones. */
import { expect } from "vitest";
import { useHostCluster } from "../harness/namespaces/host-cluster.ts";
import { useNetwork } from "../harness/namespaces/network.ts";
import { check, step } from "../harness/suite.ts";
import { recordedLoad } from "../load/recorded-load.ts";
import { checkManagerTerms, describeLoss, loseHost } from "./host-faults.ts";

const cluster = useHostCluster(useNetwork());
const { load, loadStarted, checkHistory } = recordedLoad(cluster, {
  first: 1,
  last: 10,
  callers: 4,
  ratePerSecond: 20,
});
// Without a regulator on the third host, the first one runs both primaries.
const hosts = step(() => cluster.start({ hosts: 3, failover: true, roles: { 3: "master,replica,execution" } }));

const joined = check("two hosts join by token, and each of the three runs a master and a replica", async () => {
  await hosts();
  const { servers } = await cluster.ready();
  for (const kind of ["state-master", "state-replica"]) {
    const nodes = servers.filter(({ component }) => component === kind).map(({ node }) => node);
    expect(nodes.sort()).toEqual(["host-2", "host-3", "node-1"]);
  }
});

const lost = check("the regulator and the manager fail over, and an alert names the host", [joined], async () => {
  const [receiver, host] = await Promise.all([cluster.alerts(), cluster.hostOf("node-1"), loadStarted()]);
  const loss = await loseHost({ cluster, load, receiver }, host, () => host.kill());
  expect(loss.roles).toEqual(expect.arrayContaining(["traffic-regulator", "configuration-manager"]));
  return `${describeLoss(loss)}; ${await checkManagerTerms(cluster)}`;
});

checkHistory([lost]);
