/** The Helm chart on real kubelets. README.md explains how to run single steps against a kept cluster. */
import { strict as assert } from "node:assert";
import { expect } from "@playwright/test";
import { describe } from "vitest";
import { checkAccounts } from "../conduit/accounts.ts";
import { Api } from "../conduit/api.ts";
import { checkArticles } from "../conduit/articles.ts";
import { checkBrowser } from "../conduit/browser.ts";
import { ApiDescription } from "../conduit/description.ts";
import { checkLists } from "../conduit/lists.ts";
import { call, type Caller, send } from "../harness/http.ts";
import { kubectl } from "../harness/kubernetes/control-plane.ts";
import {
  CHANGE_LIMIT_MS,
  describeAfterFailure,
  HelmCluster,
  type PodState,
  unique,
} from "../harness/kubernetes/helm-cluster.ts";
import { boot, cutPower } from "../harness/kubernetes/nodes.ts";
import { urls, useKubernetes } from "../harness/kubernetes/test-cluster.ts";
import { after, check, step } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";
import { craftedBody } from "../support/attack.ts";
import { inBrowser, logIn, openLive } from "../support/log-in.ts";
import { groupOf, serverIn } from "../support/topology.ts";
import { underLoad } from "./load.ts";
import { checkMatrix } from "./matrix.ts";

useKubernetes();

const seconds = (sinceMs: number): string => `${Math.round((performance.now() - sinceMs) / 1000)} s`;

async function install(release: HelmCluster): Promise<string> {
  const startedAtMs = performance.now();
  const isNew = await release.install();
  const pods = await release.pods();
  if (isNew) expect(pods.filter(({ isReady, restarts }) => !isReady || restarts > 0)).toStrictEqual([]);
  await release.allReady(pods.length);
  return isNew ? `${pods.length} pods ready after ${seconds(startedAtMs)}` : "installed by an earlier run";
}

describe("bank", () => {
  const release = new HelmCluster("bank");
  describeAfterFailure(release);
  const PODS = 13;

  const installed = step(() => install(release));
  const client = step([installed], () => release.newClient("load", "127.0.0.2"));

  check("helm install starts a pod for each server, spread over the nodes", async () => {
    const figures = await installed();
    const pods = await release.allReady(PODS);
    expect(new Set(pods.map(({ role, node }) => `${role} ${node}`)).size).toBe(PODS);
    const status = await release.status();
    expect(status.short).toStrictEqual([]);
    const { nodes } = await release.redoubt("node", "list");
    const domains = nodes.map(({ name, domain }: { name: string; domain: string }) => `${name} ${domain}`);
    expect(domains.sort()).toStrictEqual(pods.map(({ name, node }) => `${name} ${node}`).sort());
    expect(await release.refusal("node", "invite", "host")).toMatch(/pods in Kubernetes/);
    return figures;
  });

  check("separated processes cannot read their pod's tokens and keys", [installed], async () => {
    const servers = await release.servers();
    const separated = servers.filter(({ name }) => /^(execution-server|state-replica)-/.test(name));
    expect([...new Set(separated.map(({ separation }) => separation?.mechanism))]).toStrictEqual(["user"]);
    const ofPod = ["/etc/redoubt/join/token", "/var/lib/redoubt/node-key.pem"];
    const ofManager = ["/var/run/secrets/kubernetes.io/serviceaccount/token", "/var/lib/redoubt/ca/key.pem"];
    for (const [pod, name, files] of [
      ["redoubt-execution-1", "execution-server-1", ofPod],
      ["redoubt-manager-2", "console", [...ofPod, ...ofManager, "/etc/redoubt/clients-tls/tls.key"]],
    ] as const) {
      const { userId } = JSON.parse(await release.exec(pod, "cat", `/var/lib/redoubt/run/${name}.json`)).enclosure;
      const readable = ["sh", "-c", `for file in ${files.join(" ")}; do if test -r $file; then echo $file; fi; done`];
      const asProcess = ["setpriv", `--reuid=${userId}`, `--regid=${userId}`, "--clear-groups"];
      expect(await release.exec(pod, ...asProcess, ...readable)).toBe("");
      expect(await release.exec(pod, ...readable), "the agent's user can").toBe(files.join("\n"));
    }
  });

  check("the metrics can be scraped with the ServiceMonitor's settings", [installed], async () => {
    const { token } = await release.redoubt("token", "add", unique("metrics"), "--role", "viewer");
    const scraper = await release.adminCaller(token);
    expect((await send(scraper, "/metrics", { method: "GET" })).text).toMatch(/^redoubt_/m);
  });

  check("the allow/deny matrix is as designed", [installed], () => checkMatrix(release));

  check("an attack blocks only the attacker", [client], async () => {
    const address = `127.9.0.${2 + (Date.now() % 250)}`;
    const [attacker, bystander] = [await release.newClient("attacker", address), await client()];
    const before = await release.pods();
    const figures = await underLoad(bystander, async () => {
      const reply = await send(attacker, "/v1/operations/import-statement", { body: craftedBody, limitMs: 90_000 });
      expect(reply.status, reply.text).toBe(403);
      const statusOf = async (caller: Caller) => (await call(caller, "balance", { customer: 1 })).status;
      await until("the block", 30_000, async () => (await statusOf({ ...bystander, localAddress: address })) === 403);
      expect(await statusOf({ ...attacker, localAddress: "127.0.0.3" })).toBe(403);
      expect(await statusOf({ ...bystander, localAddress: "127.0.0.3" })).toBe(200);
    });
    await release.allReady(PODS);
    const runs = (pods: PodState[]) => pods.map(({ uid, restarts }) => [uid, restarts]);
    expect(runs(await release.pods()), "a discard restarts no pod").toStrictEqual(runs(before));
    return figures;
  });

  async function setReplicas(count: number): Promise<void> {
    await inBrowser(async (page) => {
      page.setDefaultTimeout(90_000);
      await logIn(page, { url: urls.admin, email: "admin@redoubt.local", password: await release.password() });
      await page.goto(`${urls.admin}/nodes`);
      await expect(page.getByRole("row", { name: /redoubt-replica-1/ }).first()).toBeVisible({ timeout: 90_000 });
      await expect(page.getByRole("button", { name: /Add node|Rebalance|Remove/ })).toHaveCount(0);
      await openLive(page, `${urls.admin}/replication`);
      const replicas = groupOf(page, "State replicas");
      await (count === 5 ? replicas.more : replicas.fewer).click();
      await expect(serverIn(page, /to (add|remove)$/, "redoubt-replica-5")).toBeVisible({ timeout: 90_000 });
      await replicas.apply.click();
      await replicas.isChanged(count, CHANGE_LIMIT_MS);
    }, true);
    await release.allReady(PODS - 3 + count);
    expect(await release.kubectl("get statefulset redoubt-replica -o jsonpath={.spec.replicas}")).toBe(String(count));
  }

  check("replicas go from 3 to 5 in the browser", async () => underLoad(await client(), () => setReplicas(5)));

  check("helm upgrade replaces every pod and keeps the degrees", async () =>
    underLoad(await client(), async () => {
      const before = await release.pods();
      const host = `${unique("shop")}.test.invalid`;
      await release.helm("upgrade", ["--wait", "--set", `admin.names={${host}},podAnnotations.run=${host}`]);
      await release.allReady(before.length, ({ uid }) => before.every((old) => old.uid !== uid));
      const { wanted } = (await release.redoubt("status")).degrees["state-replica"];
      expect(wanted).toBe(before.filter(({ role }) => role === "replica").length);
      const underNewName = await release.adminCaller("", host);
      await until("the new name", 60_000, () => send(underNewName, "/healthz", { method: "GET" }), 1_000);
    }),
  );

  check("replicas go from 5 to 3 in the browser, and their claims are deleted", async () =>
    underLoad(await client(), async () => {
      await setReplicas(3);
      const claims = () => release.kubectl("get persistentvolumeclaims -o name");
      await until(
        "the claims",
        60_000,
        async () => (await claims()).match(/replica-\d/g)?.join() === "replica-1,replica-2,replica-3",
        2_000,
      );
    }),
  );

  check("kubectl scale is undone", [installed], async () => {
    await release.kubectl("scale statefulset redoubt-execution --replicas=2");
    const replicas = () => release.kubectl("get statefulset redoubt-execution -o jsonpath={.spec.replicas}");
    await until("the manager", 60_000, async () => (await replicas()) === "3", 1_000);
  });

  const nodeOfActiveManager = (pods: PodState[]): string =>
    pods.find(({ isActiveManager }) => isActiveManager)?.node ?? assert.fail("no manager is active");

  check("kubectl drain loses nothing, and the budgets hold a second drain", async () =>
    underLoad(await client(), async (served) => {
      const node = nodeOfActiveManager(await release.allReady(PODS));
      try {
        await release.kubectl(`drain ${node} --delete-emptydir-data --timeout=300s`);
        await served();
        const other = node === "n1" ? "n2" : "n1";
        const second = release.kubectl(
          `drain ${other} --pod-selector=app.kubernetes.io/component=replica --delete-emptydir-data --dry-run=server --timeout=8s`,
        );
        await assert.rejects(second, /would violate the pod's disruption budget/);
      } finally {
        await kubectl(`uncordon ${node}`);
      }
      await release.allReady(PODS);
      await release.complete(CHANGE_LIMIT_MS);
    }),
  );

  check("a node reboot loses nothing", async () =>
    underLoad(await client(), async (served) => {
      const before = await release.allReady(PODS);
      const node = nodeOfActiveManager(before);
      await cutPower(Number(node.slice(1)));
      try {
        await served();
        const hasSuccessor = async () => nodeOfActiveManager(await release.pods()) !== node || undefined;
        await until("the other manager", 120_000, hasSuccessor, 2_000);
        await served();
      } finally {
        await boot(Number(node.slice(1)));
      }
      const hasRestarted = (pod: PodState) => before.every((old) => old.uid !== pod.uid || old.restarts < pod.restarts);
      await release.allReady(PODS, (pod) => pod.node !== node || hasRestarted(pod));
      await release.complete(CHANGE_LIMIT_MS);
    }),
  );

  check("the first manager, a master and a replica recover from lost volumes", async () =>
    underLoad(await client(), async () => {
      const before = await release.allReady(PODS);
      const lost = ["redoubt-manager-1", "redoubt-master-1", "redoubt-replica-1"];
      await release.kubectl(`delete persistentvolumeclaim --wait=false ${lost.map((pod) => `data-${pod}`).join(" ")}`);
      await release.kubectl(`delete pod ${lost.join(" ")}`);
      await release.allReady(PODS, ({ name, uid }) => !lost.includes(name) || before.every((old) => old.uid !== uid));
      await release.complete(CHANGE_LIMIT_MS);
    }),
  );
});

describe("Conduit", () => {
  const release = new HelmCluster("conduit", { degrees: { manager: 1, execution: 2 } }, "examples/conduit");
  describeAfterFailure(release);
  const [service, descriptions] = [{ url: "" }, [] as ApiDescription[]];
  const api = new Api(service, descriptions);

  const installed = check("helm install starts an application from a ConfigMap", async () => {
    const figures = await install(release);
    service.url = urls.clients;
    descriptions.push(await ApiDescription.fromCluster(service.url));
    return figures;
  });
  const used = after([installed, ...checkArticles(api), ...checkAccounts(api), ...checkLists(api), checkBrowser(api)]);
  check("every operation succeeded at least once", [used], async () => {
    const { operations } = descriptions[0] ?? assert.fail("there is no description");
    expect(operations.filter((operation: string) => !api.succeeded.has(operation))).toStrictEqual([]);
    return `${operations.length} operations, ${api.validated} replies validated`;
  });
});
