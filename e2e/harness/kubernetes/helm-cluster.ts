/** One Helm release in the test's Kubernetes, handled with the commands of docs/operate/kubernetes.md. */
import { cpSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { afterEach } from "vitest";
import { projectRoot } from "../../../tooling/setup/workspaces.mjs";
import { Cluster } from "../cluster.ts";
import { type CommandOptions, type Ended, startCommand } from "../command.ts";
import { call, type Caller } from "../http.ts";
import { until } from "../wait.ts";
import { create, kubectl, OUTSIDE } from "./control-plane.ts";
import { IMAGE } from "./image.ts";
import { addVolumes } from "./nodes.ts";
import { ADMIN, CLIENTS, newDatabase } from "./outside.ts";
import { inside, RUN, startInside, writeInside } from "./sandbox.ts";
import { urls } from "./test-cluster.ts";

export const CHANGE_LIMIT_MS = 10 * 60_000;
const POLL_MS = 2_000;

export interface PodState {
  readonly name: string;
  readonly uid: string;
  readonly role: string;
  readonly node: string;
  readonly address: string;
  readonly image: string;
  readonly restarts: number;
  readonly isReady: boolean;
  readonly isDeleted: boolean;
  readonly isActiveManager: boolean;
}

const POD_FIELDS = [
  ".metadata.name",
  ".metadata.uid",
  ".metadata.labels.app\\.kubernetes\\.io/component",
  ".spec.nodeName",
  ".status.podIP",
  ".spec.containers[0].image",
  ".status.containerStatuses[0].restartCount",
  ".status.containerStatuses[0].ready",
  ".metadata.deletionTimestamp",
  ".metadata.labels.redoubt-manager",
];

const VALUES = {
  image: { ...IMAGE, pullPolicy: "Never" },
  database: { secret: "databases", caSecret: "database-ca" },
  storage: { className: "local", accessMode: "ReadWriteOnce" },
  clients: {
    tlsSecret: "clients",
    trustedProxies: [OUTSIDE],
    service: { type: "NodePort", nodePort: CLIENTS.nodePort },
    ingress: { host: "api.test.invalid" },
  },
  admin: { service: { type: "NodePort", nodePort: ADMIN.nodePort } },
  networkPolicy: { dns: [{ ipBlock: { cidr: `${OUTSIDE}/32` } }] },
};

export const unique = (name: string): string => `${name}-${Date.now().toString(36)}`;

export function describeAfterFailure(release: HelmCluster): void {
  afterEach(async ({ task }) => {
    if (task.result?.state === "fail") process.stderr.write(`${await release.describe()}\n`);
  });
}

const pem = (file: string): string => readFileSync(join(RUN, file), "utf8");

export class HelmCluster extends Cluster {
  #administrator: Caller | undefined;
  readonly namespace: string;
  readonly #values: object;
  readonly #application: string | undefined;

  /** @param application a folder of the repository */
  constructor(namespace: string, values: object = {}, application?: string) {
    super();
    this.namespace = namespace;
    this.#values = { ...VALUES, ...values, ...(application && { application: { configMap: "application" } }) };
    this.#application = application;
  }

  kubectl(words: string): Promise<string> {
    return kubectl(`-n ${this.namespace} ${words}`, { limitMs: CHANGE_LIMIT_MS });
  }

  exec(pod: string, ...words: string[]): Promise<string> {
    return inside(["kubectl", "-n", this.namespace, "exec", pod, "--", ...words]);
  }

  /** Runs the command line in a manager's pod. */
  async command(args: readonly string[], options?: CommandOptions): Promise<Ended> {
    const { name = "" } = (await this.pods()).find(({ role, isReady }) => role === "manager" && isReady) ?? {};
    return startInside(["kubectl", "-n", this.namespace, "exec", name, "--", "redoubt", ...args], options).ended;
  }

  /** A client of the administration port, which checks the certificate for this name. */
  async adminCaller(key = "", servername = `redoubt-admin.${this.namespace}.svc`): Promise<Caller> {
    const ca = await this.kubectl("get configmap redoubt-authority -o jsonpath={.data.ca\\.crt}");
    return { url: urls.admin, key, secure: { ca, servername } };
  }

  protected async administrator(): Promise<Caller> {
    this.#administrator ??= await this.adminCaller(
      (await this.redoubt("token", "add", unique("test"), "--role", "admin")).token,
    );
    return this.#administrator;
  }

  /** @param root the checkout whose chart is used */
  async helm(verb: "install" | "upgrade", flags: readonly string[], root: string = projectRoot): Promise<void> {
    const chart = join(RUN, "chart");
    rmSync(chart, { recursive: true, force: true });
    cpSync(join(root, "deploy", "helm"), chart, { recursive: true });
    writeInside("values.json", this.#values);
    const timeout = `--timeout=${CHANGE_LIMIT_MS}ms`;
    await inside(["helm", verb, "redoubt", chart, "-n", this.namespace, "-f", "values.json", timeout, ...flags], {
      limitMs: 0,
    });
  }

  /** Returns false if a kept cluster has the release already. Any other release is removed, because it has the node ports. */
  async install(flags: readonly string[] = [], root: string = projectRoot): Promise<boolean> {
    const releases: { namespace: string }[] = JSON.parse(await inside(["helm", "list", "-A", "-o", "json"]));
    if (releases.some(({ namespace }) => namespace === this.namespace)) return false;
    for (const { namespace } of releases) await inside(["helm", "uninstall", "redoubt", "-n", namespace]);
    await kubectl("delete namespace -l redoubt-test");
    await kubectl("delete persistentvolume --all --wait=false");
    await addVolumes();
    await this.#prepare();
    await this.helm("install", ["--wait", ...flags], root);
    await this.kubectl("wait pod -l app.kubernetes.io/instance=redoubt --for=condition=Ready --timeout=10m");
    return true;
  }

  async #prepare(): Promise<void> {
    const { namespace } = this;
    const object = (kind: string, name: string, rest: object) => ({
      apiVersion: "v1",
      kind,
      metadata: { name, namespace },
      ...rest,
    });
    const labels = { "redoubt-test": "yes", "pod-security.kubernetes.io/enforce": "baseline" };
    const stringData = { manager: await newDatabase("manager"), auth: await newDatabase("auth") };
    const folder = this.#application && join(projectRoot, this.#application);
    const sources = folder ? readdirSync(folder).filter((name) => name.endsWith(".ts")) : [];
    const data = Object.fromEntries(sources.map((name) => [name, readFileSync(join(folder ?? "", name), "utf8")]));
    await create([
      { apiVersion: "v1", kind: "Namespace", metadata: { name: namespace, labels } },
      object("Secret", "databases", { stringData }),
      object("Secret", "database-ca", { stringData: { "ca.crt": pem("ca.crt") } }),
      object("Secret", "clients", { stringData: { "tls.crt": pem("clients.crt"), "tls.key": pem("clients.key") } }),
      object("ConfigMap", "application", { data }),
    ]);
  }

  async pods(): Promise<PodState[]> {
    const columns = POD_FIELDS.map((field, index) => `${index}:${field}`).join();
    const table = await this.kubectl(
      `get pods -l app.kubernetes.io/name=redoubt --no-headers -o custom-columns=${columns}`,
    );
    return table.split("\n").map((line) => {
      const [name = "", uid = "", role = "", node = "", address = "", image = "", restarts, ready, deleted, label] =
        line.split(/ +/);
      const isDeleted = deleted !== "<none>";
      return {
        name,
        uid,
        role,
        node,
        address,
        image,
        restarts: Number(restarts),
        isReady: ready === "true" && !isDeleted,
        isDeleted,
        isActiveManager: label === "active",
      };
    });
  }

  /** Resolves when there are this many pods, all ready and as expected, and the load balancer reaches a regulator. */
  allReady(count: number, isExpected: (pod: PodState) => boolean = () => true): Promise<PodState[]> {
    const poll = async (): Promise<PodState[]> => {
      const pods = await this.pods();
      const missing = pods.filter((pod) => !pod.isReady || !isExpected(pod)).map(({ name }) => name);
      if (missing.length > 0 || pods.length !== count) throw new Error(`${pods.length} pods, waiting for ${missing}`);
      const { status } = await fetch(`${urls.clients}/readyz`);
      if (status !== 200) throw new Error(`the load balancer answers ${status}`);
      return pods;
    };
    return until(`${count} ready pods`, CHANGE_LIMIT_MS, poll, POLL_MS);
  }

  /** A client of the bank that the regulators know already. */
  async newClient(name: string, localAddress: string): Promise<Caller> {
    const { key } = await this.redoubt("client", "add", unique(name));
    const caller = { url: urls.clients, key, localAddress };
    await until(name, 60_000, async () => (await call(caller, "balance", { customer: 1 })).status === 200);
    return caller;
  }

  async password(): Promise<string> {
    return atob(await this.kubectl("get secret redoubt-admin -o jsonpath={.data.password}"));
  }

  /** For a failed test: the pods, and the warnings and errors in their logs. */
  async describe(): Promise<string> {
    const logs = await startCommand([
      "sh",
      "-c",
      `grep -rv '"level":\\(20\\|30\\|"info"\\)' ${RUN}/n?/log/pods | tail -n 60`,
    ]).ended;
    return `${await this.kubectl("get pods -o wide")}\n${logs.stdout}`;
  }
}
