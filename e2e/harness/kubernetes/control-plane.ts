/** etcd, the API server, the scheduler, the controllers, DNS and the enforcer of NetworkPolicies, on the nodes' switch. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { CommandOptions } from "../command.ts";
import { until } from "../wait.ts";
import { inside, RUN, script, writeInside } from "./sandbox.ts";

/** Also the address of the database and the load balancer. */
export const OUTSIDE = "10.26.0.1";
export const API_SERVICE = "10.28.0.1";
export const NODES = [1, 2, 3];
export const nodeAddress = (node: number): string => `10.26.0.1${node}`;
export const podNetwork = (node: number): string => `10.27.${node}.0/24`;

export const kubectl = (words: string, options?: CommandOptions): Promise<string> =>
  inside(["kubectl", ...words.split(" ")], options);

export const create = (items: readonly object[]): Promise<string> =>
  kubectl("create --validate=false -f -", { input: JSON.stringify({ apiVersion: "v1", kind: "List", items }) });

const KUBECONFIG = {
  apiVersion: "v1",
  kind: "Config",
  "current-context": "test",
  contexts: [{ name: "test", context: { cluster: "test", user: "test" } }],
  clusters: [{ name: "test", cluster: { server: `https://${OUTSIDE}:6443`, "certificate-authority": "ca.crt" } }],
  users: [{ name: "test", user: { "client-certificate": "admin.crt", "client-key": "admin.key" } }],
};

const NETWORK = `
  : > empty; mount --bind empty /etc/resolv.conf
  ip link set lo up; ip link add switch type bridge; ip address add ${OUTSIDE}/24 dev switch; ip link set switch up
  ${NODES.map((node) => `ip route add ${podNetwork(node)} via ${nodeAddress(node)}`).join("\n")}`;

/** `admin` serves the API server, kubectl and the database. `clients` is for the regulators. */
const KEYS = `
  key() { name=$1; shift; openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30 \\
    -keyout $name.key -out $name.crt "$@"; }
  key ca -subj /CN=test
  key admin -subj /O=system:masters/CN=admin -CA ca.crt -CAkey ca.key -addext basicConstraints=CA:false \\
    -addext subjectAltName=IP:${OUTSIDE},IP:${API_SERVICE}
  key clients -subj /CN=clients -CA ca.crt -CAkey ca.key -addext basicConstraints=CA:false -addext subjectAltName=DNS:api.test.invalid
  openssl genrsa -out accounts.key 2048; chmod 600 kubeconfig`;

const API_SERVER = `
  daemon etcd etcd --data-dir etcd --listen-client-urls http://127.0.0.1:2379 --advertise-client-urls http://127.0.0.1:2379
  daemon api kube-apiserver --etcd-servers http://127.0.0.1:2379 --advertise-address ${OUTSIDE} --authorization-mode RBAC \\
    --tls-cert-file admin.crt --tls-private-key-file admin.key --client-ca-file ca.crt \\
    --kubelet-client-certificate admin.crt --kubelet-client-key admin.key --kubelet-preferred-address-types InternalIP \\
    --service-account-key-file accounts.key --service-account-signing-key-file accounts.key \\
    --service-account-issuer https://kubernetes.default.svc --service-cluster-ip-range 10.28.0.0/24`;

const CONTROLLERS = `
  common="--kubeconfig kubeconfig --leader-elect=false --secure-port 0"
  daemon scheduler kube-scheduler $common
  daemon controllers kube-controller-manager $common --root-ca-file ca.crt --service-account-private-key-file accounts.key \\
    --flex-volume-plugin-dir "$PWD/flex"
  daemon dns coredns -conf Corefile
  daemon policies node policy-enforcer.mjs https://${OUTSIDE}:6443`;

export async function startControlPlane(): Promise<void> {
  writeInside("kubeconfig", KUBECONFIG);
  const zone = `kubernetes cluster.local {\nkubeconfig ${join(RUN, "kubeconfig")} test\n}`;
  writeInside("Corefile", `cluster.local:53 {\nbind ${OUTSIDE}\n${zone}\n}\n`);
  writeInside("policy-enforcer.mjs", readFileSync(new URL("policy-enforcer.mjs", import.meta.url), "utf8"));
  await inside(script([NETWORK, KEYS, API_SERVER].join("\n")));
  await until("the API server", 180_000, () => kubectl("get --raw /readyz"), 1_000);
  await inside(script(CONTROLLERS));
  const local = { provisioner: "kubernetes.io/no-provisioner", volumeBindingMode: "WaitForFirstConsumer" };
  await create([{ apiVersion: "storage.k8s.io/v1", kind: "StorageClass", metadata: { name: "local" }, ...local }]);
}
