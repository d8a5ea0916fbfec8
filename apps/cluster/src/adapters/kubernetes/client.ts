/** `KubernetesApi` on the official client library, with the pod's service account. */
import {
  ApiException,
  AppsV1Api,
  AuthenticationV1Api,
  CoreV1Api,
  KubeConfig,
  PatchStrategy,
  setHeaderOptions,
} from "@kubernetes/client-node";
import { tryOr } from "../try-or.ts";
import type { KubernetesApi } from "./index.ts";

const TIMEOUT_MS = 10_000;
const NOT_FOUND = 404;

function explanationOf(error: unknown): string {
  if (!(error instanceof ApiException)) return error instanceof Error ? error.message : String(error);
  return tryOr(() => (JSON.parse(error.body) as { message: string }).message, `status ${error.code}`);
}

async function answerOf<Answer>(call: Promise<Answer>, ignoredStatus?: number): Promise<Answer | undefined> {
  let timer: NodeJS.Timeout | undefined;
  const timeout = new Promise<never>((_, reject) => {
    timer = setTimeout(() => reject(new Error("the API server did not answer in time")), TIMEOUT_MS);
  });
  try {
    return await Promise.race([call, timeout]);
  } catch (error) {
    if (error instanceof ApiException && error.code === ignoredStatus) return undefined;
    throw new Error(explanationOf(error));
  } finally {
    clearTimeout(timer);
  }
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
    async labelPod(name, labels) {
      await answerOf(core.patchNamespacedPod({ ...own, name, body: { metadata: { labels } } }, merge), NOT_FOUND);
    },
    async deleteClaim(name) {
      await answerOf(core.deleteNamespacedPersistentVolumeClaim({ namespace, name }), NOT_FOUND);
    },
  };
}
