/** Admits a pod by its service account token. Name, role and address follow from what the API server says about the token. */
import { FAILURE_DOMAIN } from "@redoubt/shared";
import type { KubernetesApi } from "../../../adapters/kubernetes/index.ts";
import { audienceOf, type HelmRelease, podNamed, statefulSetOf } from "../../../runtime/configuration/helm-release.ts";
import { JoinRefusal } from "../../../runtime/joining/protocol.ts";
import type { Admitter } from "../nodes/admissions.ts";
import type { NodeRecords } from "../nodes/node-records.ts";

export function podAdmitter(
  release: HelmRelease,
  api: Pick<KubernetesApi, "reviewToken">,
  nodes: Pick<NodeRecords, "get">,
): Admitter {
  return async ({ secret }) => {
    const token = await api.reviewToken(secret, audienceOf(release)).catch((error: Error) => {
      throw new JoinRefusal(`the manager cannot have the token reviewed: ${error.message}`, "retry");
    });
    if (!token) throw new JoinRefusal(`the token is not valid for the audience ${audienceOf(release)}`);
    const pod = podNamed(release, token.pod ?? "");
    if (!pod) throw new JoinRefusal("the token is not bound to a pod of this release");
    const account = `system:serviceaccount:${release.namespace}:${statefulSetOf(release, pod.component)}`;
    if (token.username !== account) throw new JoinRefusal(`${pod.name} must have the service account ${account}`);
    const record = nodes.get(pod.name);
    if (!record)
      throw new JoinRefusal(`${pod.server} is not needed; change degrees in Redoubt, not with kubectl scale`);
    const domain = token.node !== undefined && FAILURE_DOMAIN.test(token.node) ? token.node : record.domain;
    return { ...record, domain, by: "its service account", replacesKey: true };
  };
}
