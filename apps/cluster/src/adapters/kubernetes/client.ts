/** `KubernetesApi` on the official client library, with the pod's service account. */
import {
  ApiException,
  AppsV1Api,
  AuthenticationV1Api,
  CoreV1Api,
  KubeConfig,
  PatchStrategy,
  setHeaderOptions,
  type V1Pod,
  type V1StatefulSet,
} from "@kubernetes/client-node";
import { tryOr } from "../try-or.ts";
import type { KubernetesApi, PodState, StatefulSetState } from "./index.ts";

const TIMEOUT_MS = 10_000;
const NOT_FOUND = 404;
const CONFLICT = 409;
const TOO_MANY_REQUESTS = 429;

function explanationOf(error: unknown): string {
  if (!(error instanceof ApiException)) return error instanceof Error ? error.message : String(error);
  return tryOr(() => (JSON.parse(error.body) as { message: string }).message, `status ${error.code}`);
}

async function answerOf<Answer>(call: Promise<Answer>, ...ignoredStatuses: number[]): Promise<Answer | undefined> {
  let timer: NodeJS.Timeout | undefined;
  const timeout = new Promise<never>((_, reject) => {
    timer = setTimeout(() => reject(new Error("the API server did not answer in time")), TIMEOUT_MS);
  });
  try {
    return await Promise.race([call, timeout]);
  } catch (error) {
    if (error instanceof ApiException && ignoredStatuses.includes(error.code)) return undefined;
    throw new Error(explanationOf(error));
  } finally {
    clearTimeout(timer);
  }
}

function statefulSetState({ metadata, spec, status }: V1StatefulSet): StatefulSetState {
  const isObserved = status?.observedGeneration === metadata?.generation;
  return {
    revision: isObserved ? status?.updateRevision : undefined,
    isUpdated: isObserved && (status?.updatedReplicas ?? 0) >= (spec?.replicas ?? 1),
    storage: metadata?.annotations?.["redoubt-storage"],
  };
}

function podState({ metadata, status }: V1Pod): PodState {
  const pod = { uid: metadata?.uid ?? "", revision: metadata?.labels?.["controller-revision-hash"] };
  if (metadata?.deletionTimestamp) return { ...pod, state: "terminating" };
  if (status?.phase === "Pending") return { ...pod, state: "pending" };
  const isReady = status?.conditions?.some((each) => each.type === "Ready" && each.status === "True");
  return { ...pod, state: isReady ? "ready" : "unready" };
}

export function connect(namespace: string): KubernetesApi {
  const configuration = new KubeConfig();
  configuration.loadFromCluster();
  const apps = configuration.makeApiClient(AppsV1Api);
  const core = configuration.makeApiClient(CoreV1Api);
  const authentication = configuration.makeApiClient(AuthenticationV1Api);
  const merge = setHeaderOptions("Content-Type", PatchStrategy.MergePatch);
  const own = { namespace, fieldManager: "redoubt" };
  return {
    async reviewToken(token, audience) {
      const body = { spec: { token, audiences: [audience] } };
      const { status } = (await answerOf(authentication.createTokenReview({ body }))) ?? {};
      if (!status?.authenticated || !status.audiences?.includes(audience)) return undefined;
      const extra = (name: string) => status.user?.extra?.[`authentication.kubernetes.io/${name}`]?.[0];
      return { username: status.user?.username ?? "", pod: extra("pod-name"), node: extra("node-name") };
    },
    async scale(name, replicas) {
      await answerOf(apps.patchNamespacedStatefulSetScale({ ...own, name, body: { spec: { replicas } } }, merge));
    },
    async updateConfigMap(name, data) {
      await answerOf(core.patchNamespacedConfigMap({ ...own, name, body: { data } }, merge));
    },
    async resizeClaim(name, storage) {
      const body = { spec: { resources: { requests: { storage } } } };
      await answerOf(core.patchNamespacedPersistentVolumeClaim({ ...own, name, body }, merge));
    },
    async evictPod(name, uid) {
      const body = { metadata: { name, namespace }, deleteOptions: { preconditions: { uid } } };
      const eviction = core.createNamespacedPodEviction({ namespace, name, body });
      return (await answerOf(eviction, NOT_FOUND, CONFLICT, TOO_MANY_REQUESTS)) !== undefined;
    },
    async statefulSet(name) {
      const set = await answerOf(apps.readNamespacedStatefulSet({ namespace, name }), NOT_FOUND);
      return set && statefulSetState(set);
    },
    async pod(name) {
      const pod = await answerOf(core.readNamespacedPod({ namespace, name }), NOT_FOUND);
      return pod && podState(pod);
    },
    async claim(name) {
      const claim = await answerOf(core.readNamespacedPersistentVolumeClaim({ namespace, name }), NOT_FOUND);
      const requested = claim?.spec?.resources?.requests?.storage;
      return requested === undefined ? undefined : { requested, capacity: claim?.status?.capacity?.storage };
    },
    async updateSecret(name, stringData) {
      await answerOf(core.patchNamespacedSecret({ ...own, name, body: { stringData } }, merge), NOT_FOUND);
    },
    async labelPod(name, labels) {
      await answerOf(core.patchNamespacedPod({ ...own, name, body: { metadata: { labels } } }, merge), NOT_FOUND);
    },
    async deletePod(name, uid) {
      await answerOf(
        core.deleteNamespacedPod({ namespace, name, body: { preconditions: { uid } } }),
        NOT_FOUND,
        CONFLICT,
      );
    },
    async deleteClaim(name) {
      await answerOf(core.deleteNamespacedPersistentVolumeClaim({ namespace, name }), NOT_FOUND);
    },
  };
}
