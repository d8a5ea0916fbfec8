/** What the Helm chart tells a pod. */
import { z } from "zod";
import { readPodEnvironment } from "../../env.ts";
import { UsageError } from "../../runtime/command-errors.ts";
import { type HelmRelease, helmReleaseSchema, type Pod, podNamed } from "../../runtime/configuration/helm-release.ts";

export const POD_PORT_BASE = 7400;

const json = z.string().transform((text, context): unknown => {
  try {
    return JSON.parse(text);
  } catch {
    context.addIssue("JSON expected");
    return z.NEVER;
  }
});

const variablesSchema = z.object({
  REDOUBT_DATA: z.string().min(1),
  REDOUBT_RELEASE: json.pipe(helmReleaseSchema),
  REDOUBT_POD: z.string(),
  REDOUBT_KUBERNETES_NODE: z.string(),
  REDOUBT_JOIN_TOKEN_FILE: z.string(),
  REDOUBT_AUTHORITY_PIN: z.string().optional(),
  REDOUBT_OPTIONS: json.pipe(z.record(z.string(), z.unknown())).optional(),
  REDOUBT_ADMIN_EMAIL: z.email().optional(),
  REDOUBT_ADMIN_PASSWORD: z.string().min(12).optional(),
  REDOUBT_LOG_LEVEL: z.enum(["info", "debug"]).default("info"),
});

export interface PodSettings {
  readonly data: string;
  readonly release: HelmRelease;
  readonly pod: Pod;
  /** The Kubernetes node. */
  readonly domain: string;
  readonly tokenFile: string;
  /** Undefined until the first manager has created the cluster. */
  readonly pin: string | undefined;
  /** For managers: the options of `redoubt up`, as in launch/options.ts. */
  readonly options: Readonly<Record<string, unknown>>;
  readonly logLevel: "info" | "debug";
}

/** Throws UsageError naming the variable. */
export function readPodSettings(): PodSettings {
  const { data: given, error } = variablesSchema.safeParse(readPodEnvironment());
  if (!given) throw new UsageError(error.issues.map(({ path, message }) => `${path.join(".")}: ${message}`).join("; "));
  const pod = podNamed(given.REDOUBT_RELEASE, given.REDOUBT_POD);
  if (!pod) throw new UsageError("REDOUBT_POD: the name of a pod of the release's StatefulSets expected");
  return {
    data: given.REDOUBT_DATA,
    release: given.REDOUBT_RELEASE,
    pod,
    domain: given.REDOUBT_KUBERNETES_NODE,
    tokenFile: given.REDOUBT_JOIN_TOKEN_FILE,
    pin: given.REDOUBT_AUTHORITY_PIN,
    options: given.REDOUBT_OPTIONS ?? {},
    logLevel: given.REDOUBT_LOG_LEVEL,
  };
}
