/** Connects the manager's parts to Kubernetes. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { openKubernetesApi } from "../../adapters/kubernetes/index.ts";
import type { ClusterFile } from "../../runtime/configuration/cluster-file.ts";
import { SERVICE_ACCOUNT } from "../../runtime/configuration/helm-release.ts";
import { portsOf } from "../../runtime/ports.ts";
import type { ServerProcess } from "../../runtime/server-process.ts";
import type { Joining } from "../nodes/joining.ts";
import { podAdmitter } from "./pod-admission.ts";
import { type ReadinessParts, readyProcessOf } from "./pod-readiness.ts";
import { Pods, type PodsParts } from "./pods.ts";

interface Parts extends ReadinessParts, Pick<PodsParts, "nodes" | "membership" | "incidents"> {
  readonly cluster: ClusterFile;
  readonly server: Pick<ServerProcess, "environment" | "layout" | "log">;
  readonly joining: Joining;
}

/** Undefined outside Kubernetes. */
export function podsOf(parts: Parts): Pods | undefined {
  const { cluster, server, joining, nodes, membership, incidents } = parts;
  const release = cluster.kubernetes;
  if (!release) return undefined;
  const api = openKubernetesApi(release.namespace);
  joining.admitBy(SERVICE_ACCOUNT, podAdmitter(release, api, nodes));
  joining.readyProcessOf = (node) => readyProcessOf(parts, node);
  return new Pods({
    release,
    api,
    nodes,
    membership,
    incidents,
    log: server.log,
    revoke: (node) => joining.cutOff(node),
    ownNode: server.environment.node,
    agentPort: portsOf(cluster.portBase).agent,
    authorityPem: readFileSync(join(server.layout.authority, "certificate.pem"), "utf8"),
  });
}
