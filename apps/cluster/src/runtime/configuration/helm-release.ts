/** The names of a Helm release's objects. The templates in deploy/helm use the same ones. */
import { NODE_ROLES, type ServerComponent, shortRoles } from "@redoubt/shared";
import { z } from "zod";

export const helmReleaseSchema = z.object({
  namespace: z.string().min(1),
  /** What the names of all objects begin with. */
  prefix: z.string().min(1),
  clusterDomain: z.string().min(1),
});
export type HelmRelease = z.infer<typeof helmReleaseSchema>;

/** The join credential of a pod: its projected service account token. */
export const SERVICE_ACCOUNT = "service-account";

export interface Pod {
  /** Also the name of its node. */
  readonly name: string;
  readonly component: ServerComponent;
  /** The only server that it runs. */
  readonly server: string;
  readonly address: string;
}

/** Also the name of the component's service account. */
export const statefulSetOf = ({ prefix }: HelmRelease, component: ServerComponent): string =>
  `${prefix}-${shortRoles([component])[0]}`;

/** Tokens for this audience are of no use at the API server, or in another release. */
export const audienceOf = ({ namespace, prefix }: HelmRelease): string => `redoubt:${namespace}:${prefix}`;

/** Pods are numbered from 1, like their servers. */
export function podOf(release: HelmRelease, component: ServerComponent, number: number): Pod {
  const name = `${statefulSetOf(release, component)}-${number}`;
  const address = `${name}.${release.prefix}-pods.${release.namespace}.svc.${release.clusterDomain}`;
  return { name, component, server: `${component}-${number}`, address };
}

/** Undefined if no StatefulSet of the release has such a pod. */
export function podNamed(release: HelmRelease, name: string): Pod | undefined {
  const [, set, number] = /^(.+)-([1-9]\d?)$/.exec(name) ?? [];
  const component = Object.values(NODE_ROLES).find((each) => statefulSetOf(release, each) === set);
  return component && podOf(release, component, Number(number));
}
