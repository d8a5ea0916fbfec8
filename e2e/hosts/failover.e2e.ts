/** Five hosts under load. Each in turn loses power, and then each is partitioned. `-t` selects single cases. */
import { expect } from "vitest";
import { callUntilAnswered } from "../harness/http.ts";
import { useHostCluster } from "../harness/namespaces/host-cluster.ts";
import type { Host } from "../harness/namespaces/host.ts";
import { useNetwork } from "../harness/namespaces/network.ts";
import { after, check, step } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";
import { recordedLoad } from "../load/recorded-load.ts";
import { alertsOf, checkManagerTerms, describeLoss, loseHost, type Loss, seconds } from "./host-faults.ts";

const NUMBERS = [1, 2, 3, 4, 5];
const PAUSE_MAX_MS = 10_000;
/** An incident about a node is resolved a minute after the node is back. */
const RESOLVED_LIMIT_MS = 120_000;
const DELAY_MS = 5;
const TIMED_REQUESTS = 100;

const cluster = useHostCluster(useNetwork());
const { load, loadStarted, checkHistory } = recordedLoad(cluster, {
  first: 1,
  last: 20,
  callers: 6,
  ratePerSecond: 30,
});
const hosts = step(() => cluster.start({ hosts: NUMBERS.length, failover: true }));
const alerts = step([hosts], () => cluster.alerts());
const losses: (Loss & { readonly fault: string })[] = [];

async function latency(): Promise<string> {
  const times: number[] = [];
  for (let count = 0; count < TIMED_REQUESTS; count++) {
    const startedAtMs = performance.now();
    const reply = await callUntilAnswered(cluster.caller, "deposit", { customer: 99, account: "checking", amount: 1 });
    times.push(performance.now() - startedAtMs);
    expect(reply.status).toBe(200);
  }
  const at = (share: number) => times.sort((a, b) => a - b)[Math.ceil(share * times.length) - 1]?.toFixed(1);
  return `p50 ${at(0.5)} ms, p90 ${at(0.9)} ms`;
}

check(`a write is verified with ${DELAY_MS} ms between the hosts`, [hosts], async () => {
  // The first requests run before their code is compiled.
  await latency();
  const direct = await latency();
  await cluster.network.delay(DELAY_MS);
  const delayed = await latency().finally(() => cluster.network.delay(0));
  return `${DELAY_MS} ms each way: ${delayed}; without delay: ${direct}`;
});

/** A host that fails again before then continues its incident, without a new alert. */
async function awaitResolved(node = ""): Promise<void> {
  const receiver = await alerts();
  await until(`the incidents of ${node || "all nodes"} are resolved`, RESOLVED_LIMIT_MS, () => {
    const over = alertsOf(receiver, "over").map(({ incident }) => incident?.id);
    const open = alertsOf(receiver, "opened").filter(({ incident }) => !over.includes(incident?.id));
    const subjects = open.map(({ subject }) => subject).filter((subject) => subject.includes(node));
    if (subjects.length > 0) throw new Error(subjects.join("; "));
    return true;
  });
}

interface Fault {
  readonly name: string;
  readonly begin: (host: Host) => Promise<void>;
  readonly end: (host: Host) => Promise<void>;
}

const POWER_CUT: Fault = { name: "loses power", begin: (host) => host.kill(), end: (host) => cluster.restart(host) };
const PARTITION: Fault = { name: "is partitioned", begin: (host) => cluster.cutOff(host), end: () => cluster.heal() };
const INNER_PARTITION: Fault = {
  ...PARTITION,
  name: "reaches only the load balancer and the database",
  begin: async (host) =>
    cluster.cutOff(
      host,
      (await hosts()).filter((other) => other !== host),
    ),
};

function checkFault(who: string, choose: () => Promise<Host>, fault: Fault) {
  return check(`${who} ${fault.name}`, [alerts, loadStarted], async () => {
    const host = await choose();
    await awaitResolved(await cluster.nodeOf(host));
    const scene = { cluster, load, receiver: await alerts() };
    const loss = await loseHost(scene, host, () => fault.begin(host)).finally(() => {
      load.startGap();
      return fault.end(host);
    });
    losses.push({ ...loss, fault: fault.name });
    await cluster.ready();
    const figures = `${describeLoss(loss)}; longest pause at its return ${seconds(load.longestGapMs)}`;
    expect(Math.max(loss.pauseMs, load.longestGapMs), figures).toBeLessThan(PAUSE_MAX_MS);
    return figures;
  });
}

const hostOfPrimary = (wanted: string) => async () => {
  const { servers } = await cluster.ready();
  return cluster.hostOf(servers.find(({ component, role }) => component === wanted && role === "primary")?.node ?? "");
};

const faults = [
  ...[POWER_CUT, PARTITION].flatMap((fault) =>
    NUMBERS.map((number) => checkFault(`host ${number}`, () => cluster.network.host(number), fault)),
  ),
  checkFault("the primary manager's host", hostOfPrimary("configuration-manager"), INNER_PARTITION),
  checkFault("the primary regulator's host", hostOfPrimary("traffic-regulator"), INNER_PARTITION),
];

checkHistory(faults);

check("no two managers wrote at the same time", [after(faults)], () => checkManagerTerms(cluster));

check("each fault sent one alert that names its node, and one when it was resolved", [after(faults)], async () => {
  const receiver = await alerts();
  const subjects = () => alertsOf(receiver, "opened", "worse").map(({ subject }) => subject);
  await awaitResolved();
  expect(subjects()).toEqual(losses.map(({ node }) => `[warning] ${node} is down`));
  expect(alertsOf(receiver, "over")).toHaveLength(losses.length);
  return `${losses.length} faults, ${subjects().length} alerts`;
});

check("each kind of fault hit the primary regulator and the primary manager", [after(faults)], async () => {
  for (const { name } of [POWER_CUT, PARTITION, INNER_PARTITION]) {
    const roles = losses.flatMap(({ fault, roles }) => (fault === name ? roles : []));
    expect(roles, name).toEqual(expect.arrayContaining(["traffic-regulator", "configuration-manager"]));
  }
});
