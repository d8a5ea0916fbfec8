/** The few calls that the manager makes to Kubernetes' API server. */
import { createRequire } from "node:module";
import { join } from "node:path";

export interface ReviewedToken {
  readonly username: string;
  /** The pod that the token is bound to, and the Kubernetes node of that pod. */
  readonly pod: string | undefined;
  readonly node: string | undefined;
}

export interface StatefulSetState {
  /** What new pods get. Undefined until the controller has seen the latest change. */
  readonly revision: string | undefined;
  /** Every pod exists and has that revision. */
  readonly isUpdated: boolean;
  /** The size that the chart wants for the volumes, such as 20Gi. */
  readonly storage: string | undefined;
}

export interface PodState {
  readonly uid: string;
  readonly revision: string | undefined;
  /** `pending`: its container has never started. */
  readonly state: "pending" | "unready" | "ready" | "terminating";
}

export interface ClaimState {
  readonly requested: string;
  /** Undefined until the claim has a volume. */
  readonly capacity: string | undefined;
}

/** All objects are in one namespace. A call rejects with the API server's explanation. */
export interface KubernetesApi {
  /** Undefined if the token is not valid for this audience. */
  reviewToken(token: string, audience: string): Promise<ReviewedToken | undefined>;
  scale(statefulSet: string, replicas: number): Promise<void>;
  updateConfigMap(name: string, data: Readonly<Record<string, string>>): Promise<void>;
  resizeClaim(name: string, size: string): Promise<void>;
  /** False if the disruption budget forbids it now, or if that pod is gone. */
  evictPod(name: string, uid: string): Promise<boolean>;
  /** The calls below succeed if the object does not exist. */
  statefulSet(name: string): Promise<StatefulSetState | undefined>;
  pod(name: string): Promise<PodState | undefined>;
  claim(name: string): Promise<ClaimState | undefined>;
  updateSecret(name: string, data: Readonly<Record<string, string>>): Promise<void>;
  labelPod(name: string, labels: Readonly<Record<string, string>>): Promise<void>;
  /** Ignores the disruption budget. A successor with the same name is left alone. */
  deletePod(name: string, uid: string): Promise<void>;
  deleteClaim(name: string): Promise<void>;
}

/** The client library has megabytes of code, so it is a bundle of its own, which only managers in Kubernetes load. */
export function openKubernetesApi(namespace: string): KubernetesApi {
  const bundle = join(import.meta.dirname, "..", "..", "servers", "kubernetes-client.cjs");
  const { connect } = createRequire(import.meta.url)(bundle) as { connect(namespace: string): KubernetesApi };
  return connect(namespace);
}
