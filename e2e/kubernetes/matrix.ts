/** Measures which connections the NetworkPolicies allow, by connecting from a pod of each component. */
import { strict as assert } from "node:assert";
import { API_SERVICE, create, OUTSIDE } from "../harness/kubernetes/control-plane.ts";
import { IMAGE } from "../harness/kubernetes/image.ts";
import { CLIENTS } from "../harness/kubernetes/outside.ts";
import type { PodState, HelmCluster } from "../harness/kubernetes/helm-cluster.ts";

const FIRST_PORT = { manager: 7413, regulator: 7410, master: 7456, replica: 7442, execution: 7416 };
const SERVERS = Object.keys(FIRST_PORT);
const AGENTS = SERVERS.map((role) => `${role} agent`);

/** Written by hand, so that a mistake in the generator shows. */
const ALLOWED: Readonly<Record<string, readonly string[]>> = {
  manager: [...SERVERS, ...AGENTS, "join", "clients", "admin", "database", "API server", "outside"],
  regulator: [...SERVERS, ...AGENTS, "join"],
  master: ["manager", "regulator", "master", "replica", "join"],
  replica: [...SERVERS, "join"],
  execution: ["manager", "regulator", "replica", "join"],
  "other pod": ["clients", "admin", "database", "API server", "outside"],
};

/** Prints the targets that accept. A denied connection gets no answer; a refusal means that the target was not listening. */
const PROBE = `
  const connects = ([name, [host, port]]) => new Promise((resolve, reject) => {
    const socket = require("node:net").connect({ host, port, timeout: 4000 });
    socket.on("connect", () => resolve([name])).on("timeout", () => resolve([])).on("error", reject);
  });
  Promise.all(Object.entries(JSON.parse(process.argv[1])).map(connects)).then((names) => {
    console.log(JSON.stringify(names.flat()));
    process.exit();
  });`;

const numberOf = ({ name }: PodState): number => Number(name.split("-").at(-1));

/** The pod that connects is never a target. */
function targetsOf(pods: readonly PodState[]): Record<string, [string, number]> {
  const target = (role: string): PodState =>
    pods.find((pod) => pod.role === role && (role === "manager" ? pod.isActiveManager : numberOf(pod) === 2)) ??
    assert.fail(`no pod of ${role}`);
  const roles = Object.entries(FIRST_PORT).map(([role, port]) => ({ role, port, pod: target(role) }));
  return {
    ...Object.fromEntries(roles.map(({ role, port, pod }) => [role, [pod.address, port + numberOf(pod) - 1]])),
    ...Object.fromEntries(roles.map(({ role, pod }) => [`${role} agent`, [pod.address, 7409]])),
    join: [target("manager").address, 7494],
    clients: [target("regulator").address, 7400],
    admin: [target("manager").address, 7497],
    probes: [target("replica").address, 7499],
    database: [OUTSIDE, 5432],
    "API server": [API_SERVICE, 443],
    outside: [OUTSIDE, CLIENTS.port],
  };
}

/** Returns the matrix as text. */
export async function checkMatrix(release: HelmCluster): Promise<string> {
  const container = {
    name: "idle",
    image: `${IMAGE.repository}:${IMAGE.tag}`,
    imagePullPolicy: "Never",
    args: ["sleep", "600"],
  };
  const metadata = { name: "other", namespace: release.namespace };
  await create([{ apiVersion: "v1", kind: "Pod", metadata, spec: { containers: [container] } }]);
  try {
    await release.kubectl("wait --for=condition=Ready pod/other --timeout=120s");
    const pods = await release.pods();
    const targets = targetsOf(pods);
    const rows = await Promise.all(
      Object.keys(ALLOWED).map(async (role) => {
        const { name = "other" } = pods.find((pod) => pod.role === role && !pod.isActiveManager) ?? {};
        const reached: string[] = JSON.parse(await release.exec(name, "node", "-e", PROBE, JSON.stringify(targets)));
        return [role, reached] as const;
      }),
    );
    assert.deepEqual(Object.fromEntries(rows), ALLOWED);
    const [tried, allowed] = [rows.length * Object.keys(targets).length, rows.flatMap(([, names]) => names).length];
    const lines = rows.map(([role, reached]) => `${role} -> ${reached.join(", ")}`);
    return [`${tried} connections tried: ${allowed} allowed, ${tried - allowed} denied`, ...lines].join("\n");
  } finally {
    await release.kubectl("delete pod other --wait=false");
  }
}
