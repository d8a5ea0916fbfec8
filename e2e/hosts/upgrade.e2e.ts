/** Three hosts that run release 0.4.0 are upgraded under load, as docs/operate/upgrades.md describes. A fourth is left behind. */
import { join } from "node:path";
import { expect } from "vitest";
import { redoubtProgram } from "../../tooling/setup/scratch.mjs";
import { useHostCluster } from "../harness/namespaces/host-cluster.ts";
import type { Host } from "../harness/namespaces/host.ts";
import { useNetwork } from "../harness/namespaces/network.ts";
import { builtRelease } from "../harness/release.ts";
import { check, step } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";
import { recordedLoad } from "../load/recorded-load.ts";
import { checkManagerTerms } from "./host-faults.ts";

const RELEASE = "eaa15223";
const ANSWERS = 40;
const LIMIT_MS = 120_000;
const REFUSAL = "runs a release with another protocol revision; install the newer release";

const readOnly: string[] = [];
const network = useNetwork({ readOnly });
const cluster = useHostCluster(network);
const { load, loadStarted, checkHistory } = recordedLoad(cluster, {
  first: 1,
  last: 10,
  callers: 4,
  ratePerSecond: 20,
});

const hosts = step(async () => {
  const release = await builtRelease(RELEASE);
  readOnly.push(release);
  const all = (await (await network()).hosts(4)) as [Host, Host, Host, Host];
  for (const host of all) host.program = join(release, "apps/cli/bin/redoubt.mjs");
  await cluster.start({ hosts: 3, failover: true });
  await cluster.join(all[3], await cluster.invite(all[3].name));
  await all[3].redoubt("down");
  return all;
});

function upgrade(host: Host) {
  host.program = redoubtProgram;
  const { output, ended } = host.start([process.execPath, host.program, "up", "--detach"]);
  const succeeded = async (): Promise<void> => expect((await ended).code, output.stderr).toBe(0);
  const waitsFor = (name: string): Promise<unknown> =>
    Promise.race([
      until(`${host.name} waits`, LIMIT_MS, async () => output.stderr.includes(name)),
      ended.then(() => expect(output.stderr).toContain(name)),
    ]);
  return { succeeded, waitsFor };
}

const upgraded = check("the hosts serve until the last one is ready, and then restart together", async () => {
  const [first, second, third] = await hosts();
  await loadStarted();
  const pids = async (): Promise<unknown[]> => (await cluster.status()).servers.map(({ pid }) => pid);
  const before = await pids();
  const early = [first, third].map(upgrade);
  await Promise.all(early.map(({ waitsFor }) => waitsFor(second.name)));
  await load.answers(ANSWERS, LIMIT_MS);
  expect(await pids()).toEqual(before);
  load.startGap();
  await Promise.all([...early, upgrade(second)].map(({ succeeded }) => succeeded()));
  await load.answers(ANSWERS, LIMIT_MS);
  const pauseMs = load.longestGapMs;
  return `no write was answered for ${(pauseMs / 1000).toFixed(1)} s; ${await checkManagerTerms(cluster)}`;
});

checkHistory([upgraded]);

check("a host that was off is refused with a sentence, until it is upgraded too", [upgraded], async () => {
  const [first, , , late] = await hosts();
  await late.redoubt("up", "--detach");
  expect((await late.command(["status"])).stderr).toContain(`this host ${REFUSAL}`);
  const isShown = async (): Promise<boolean> =>
    (await first.command(["status"])).stdout.includes(`${late.name} is refused: it ${REFUSAL}`);
  await until("the refusal in the status", LIMIT_MS, isShown, 1_000);
  await upgrade(late).succeeded();
  await late.redoubt("status");
  expect(await isShown()).toBe(false);
  await cluster.ready();
});
