/** Nodes with a real kubelet, kube-proxy and containerd, in Kubernetes' rootless mode. Each has namespaces of its own. */
import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { create, NODES, nodeAddress, OUTSIDE, podNetwork } from "./control-plane.ts";
import { PAUSE_IMAGE } from "./image.ts";
import { inside, NEW_NAMESPACES, RUN, script, writeInside } from "./sandbox.ts";
import { WORK_FOLDER } from "./tools.ts";

const VOLUMES_PER_NODE = 8;

const pidOf = (node: number): string => readFileSync(join(RUN, `n${node}.pid`), "utf8").trim();

const onNode = (node: number, text: string): Promise<string> =>
  inside(["nsenter", "-t", pidOf(node), "-n", "-m", "-p", "-u", "-i", ...script(`cd ${RUN}/n${node}\n${text}`)]);

const KUBELET = {
  apiVersion: "kubelet.config.k8s.io/v1beta1",
  kind: "KubeletConfiguration",
  featureGates: { KubeletInUserNamespace: true },
  cgroupsPerQOS: false,
  enforceNodeAllocatable: [],
  failSwapOn: false,
  oomScoreAdj: 0,
  makeIPTablesUtilChains: false,
  localStorageCapacityIsolation: false,
  imageGCHighThresholdPercent: 100,
  evictionHard: { "memory.available": "100Mi" },
  volumePluginDir: "/var/lib/flex",
  resolvConf: join(RUN, "empty"),
  clusterDNS: [OUTSIDE],
  clusterDomain: "cluster.local",
  authentication: { x509: { clientCAFile: join(RUN, "ca.crt") } },
};

const PROXY = {
  apiVersion: "kubeproxy.config.k8s.io/v1alpha1",
  kind: "KubeProxyConfiguration",
  mode: "nftables",
  clusterCIDR: "10.27.0.0/16",
  oomScoreAdj: 0,
  clientConnection: { kubeconfig: join(RUN, "kubeconfig") },
  conntrack: { maxPerCore: 0, tcpEstablishedTimeout: "0s", tcpCloseWaitTimeout: "0s" },
};

async function configure(node: number): Promise<void> {
  const plugins = await inside(
    script(`mkdir -p n${node}/lib n${node}/log n${node}/cni; dirname "$(find ${WORK_FOLDER}/env -name ptp -type f)"`),
  );
  const ipam = { type: "host-local", subnet: podNetwork(node), routes: [{ dst: "10.24.0.0/13" }] };
  writeInside(`n${node}/cni/pods.conflist`, { cniVersion: "1.0.0", name: "pods", plugins: [{ type: "ptp", ipam }] });
  writeInside(`n${node}/kubelet.json`, KUBELET);
  writeInside(`n${node}/proxy.json`, PROXY);
  writeInside(
    `n${node}/containerd.toml`,
    `version = 2
     disabled_plugins = ["io.containerd.internal.v1.opt"]
     [plugins."io.containerd.grpc.v1.cri"]
     sandbox_image = "${PAUSE_IMAGE}"
     disable_cgroup = true
     disable_apparmor = true
     restrict_oom_score_adj = true
     cni = { bin_dir = "${plugins}", conf_dir = "${RUN}/n${node}/cni" }`,
  );
}

/** Starts a node with whatever its disk holds. */
export async function boot(node: number): Promise<void> {
  await configure(node);
  await inside(
    script(`
      daemon n${node}/init ${NEW_NAMESPACES} catatonit -P
      until pgrep -x -P $! catatonit > n${node}.pid; do sleep 0.1; done
      ip link add n${node} type veth peer name eth0 netns $(cat n${node}.pid) address 02:00:00:00:00:0${node}
      ip link set n${node} master switch up`),
  );
  const others = NODES.filter((other) => other !== node);
  await onNode(
    node,
    `hostname n${node}
     mount -t tmpfs tmpfs /run; mount --bind lib /var/lib; mount --bind log /var/log; mount --make-rshared /
     ip link set lo up; ip address add ${nodeAddress(node)}/24 dev eth0; ip link set eth0 up
     sysctl -qw net.ipv4.ip_forward=1; ip route add 10.28.0.0/24 dev eth0
     ${others.map((other) => `ip route add ${podNetwork(other)} via ${nodeAddress(other)}`).join("\n")}
     daemon containerd containerd -c containerd.toml
     until ctr version; do sleep 0.5; done
     daemon kubelet kubelet --config kubelet.json --kubeconfig ../kubeconfig --node-ip ${nodeAddress(node)}
     daemon proxy kube-proxy --config proxy.json`,
  );
}

/** Pulls the node's cable, then kills all of its processes, as a power cut would. */
export async function cutPower(node: number): Promise<void> {
  await inside(
    script(`ip link delete n${node}; kill -9 ${pidOf(node)}; while [ -e /proc/${pidOf(node)} ]; do sleep 0.2; done`),
  );
}

export async function loadImage(archive: string): Promise<void> {
  await Promise.all(NODES.map((node) => onNode(node, `ctr -n k8s.io images import ${archive}`)));
}

/** Each volume is a folder of its node, and is good for one claim. */
export async function addVolumes(): Promise<void> {
  const volumes = NODES.flatMap((node) =>
    Array.from({ length: VOLUMES_PER_NODE }, () => ({ node, name: `n${node}-${randomUUID().slice(0, 8)}` })),
  );
  await inside(["mkdir", "-p", ...volumes.map(({ node, name }) => `n${node}/lib/volumes/${name}`)]);
  await create(
    volumes.map(({ node, name }) => {
      const onItsNode = { key: "kubernetes.io/hostname", operator: "In", values: [`n${node}`] };
      const spec = {
        capacity: { storage: "20Gi" },
        accessModes: ["ReadWriteOnce"],
        storageClassName: "local",
        local: { path: `/var/lib/volumes/${name}` },
        nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [onItsNode] }] } },
      };
      return { apiVersion: "v1", kind: "PersistentVolume", metadata: { name }, spec };
    }),
  );
}
