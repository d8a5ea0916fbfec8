/** The few calls that the manager makes to Kubernetes' API server. */
import { createRequire } from "node:module";
import { join } from "node:path";

export interface ReviewedToken {
  readonly username: string;
  /** The pod that the token is bound to, and the Kubernetes node of that pod. */
  readonly pod: string | undefined;
  readonly node: string | undefined;
}

/** All objects are in one namespace. A call rejects with the API server's explanation. */
export interface KubernetesApi {
  /** Undefined if the token is not valid for this audience. */
  reviewToken(token: string, audience: string): Promise<ReviewedToken | undefined>;
  scale(statefulSet: string, replicas: number): Promise<void>;
  updateConfigMap(name: string, data: Readonly<Record<string, string>>): Promise<void>;
  /** These two succeed if the object does not exist. */
  labelPod(name: string, labels: Readonly<Record<string, string>>): Promise<void>;
  deleteClaim(name: string): Promise<void>;
}

/** The client library has megabytes of code, so it is a bundle of its own, which only managers in Kubernetes load. */
export function openKubernetesApi(namespace: string): KubernetesApi {
  const bundle = join(import.meta.dirname, "..", "..", "servers", "kubernetes-client.cjs");
  const { connect } = createRequire(import.meta.url)(bundle) as { connect(namespace: string): KubernetesApi };
  return connect(namespace);
}
