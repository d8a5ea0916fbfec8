/** Connects the manager's parts to Kubernetes. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { openKubernetesApi } from "../../../adapters/kubernetes/index.ts";
import { revisionAt } from "../../../adapters/link/index.ts";
import type { ClusterFile } from "../../../runtime/configuration/cluster-file.ts";
import { SERVICE_ACCOUNT } from "../../../runtime/configuration/helm-release.ts";
import { portsOf } from "../../../runtime/ports.ts";
import { readLinkIdentity, type ServerProcess } from "../../../runtime/server-process.ts";
import type { Registry } from "../../membership/registry.ts";
import { isAnyAdvancing, recoveriesOf } from "../../membership/server-tasks.ts";
import type { Joining } from "../nodes/joining.ts";
import { podAdmitter } from "./pod-admission.ts";
import { type ReadinessParts, readyProcessOf } from "./pod-readiness.ts";
import { Pods, type PodsParts } from "./pods.ts";
import { ROLLOUT, Rollout } from "./rollout.ts";
import { Upkeep } from "./upkeep.ts";
import { VOLUME_GROWTH, VolumeGrowth } from "./volume-growth.ts";

interface Parts extends ReadinessParts, Pick<PodsParts, "nodes" | "membership" | "incidents"> {
  readonly cluster: ClusterFile;
  readonly server: Pick<ServerProcess, "environment" | "layout" | "log">;
  readonly joining: Joining;
  readonly registry: Registry;
}

/** Undefined outside Kubernetes. */
export function podsOf(parts: Parts): Pods | undefined {
  const { cluster, server, joining, nodes, membership, incidents } = parts;
  const release = cluster.kubernetes;
  if (!release) return undefined;
  const api = openKubernetesApi(release.namespace);
  joining.admitBy(SERVICE_ACCOUNT, podAdmitter(release, api, nodes));
  joining.readyProcessOf = (node) => readyProcessOf(parts, node);
  const common = { release, api, membership, incidents, log: server.log };
  const rollout = new Rollout({
    ...common,
    gate: parts.gate,
    isReady: async (pod) => (await readyProcessOf(parts, pod)) !== undefined,
    isOfOtherRevision: async (pod) => {
      const agent = nodes.get(pod);
      const identity = readLinkIdentity(server.layout.tls(server.environment.node, server.environment.server));
      return agent !== undefined && (await revisionAt(agent, identity)) === "other";
    },
    isRecovering: (component) => isAnyAdvancing(recoveriesOf(parts.registry.of(component))),
  });
  return new Pods({
    ...common,
    nodes,
    upkeep: [new Upkeep(common, ROLLOUT, rollout), new Upkeep(common, VOLUME_GROWTH, new VolumeGrowth(common))],
    revoke: (node) => joining.cutOff(node),
    ownNode: server.environment.node,
    agentPort: portsOf(cluster.portBase).agent,
    authorityPem: readFileSync(join(server.layout.authority, "certificate.pem"), "utf8"),
  });
}
