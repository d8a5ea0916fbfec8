/** Grows volume claims to the chart's size. A StatefulSet cannot, because its claim template is immutable. */
import { SERVER_COMPONENTS } from "@redoubt/shared";
import type { KubernetesApi } from "../../../adapters/kubernetes/index.ts";
import { type HelmRelease, statefulSetOf } from "../../../runtime/configuration/helm-release.ts";
import type { Membership } from "../../membership/membership.ts";
import type { ProblemKind } from "./problem-incident.ts";
import type { UpkeepTask } from "./upkeep.ts";

/** Time for Kubernetes to grow a volume, before an incident is raised. @limit Hosts */
export const VOLUME_GROWTH_LIMIT_MS = 10 * 60_000;

export const VOLUME_GROWTH: ProblemKind = {
  key: "action-stuck:kubernetes-volumes",
  kind: "action-stuck",
  title: "Kubernetes does not grow the volumes",
  resolution: "No volume is overdue to grow",
};

export interface VolumeGrowthParts {
  readonly release: HelmRelease;
  readonly api: Pick<KubernetesApi, "statefulSet" | "claim" | "resizeClaim">;
  readonly membership: Pick<Membership, "of">;
}

/** Of a Kubernetes quantity, such as 20Gi, 1500M or 1e9. */
function bytesOf(quantity: string): number {
  const [, number, prefix, binary] = /^(.*\d)([mkKMGTPE])(i?)$/.exec(quantity) ?? [];
  if (prefix === undefined) return Number(quantity);
  return Number(number) * (binary ? 1024 : 1000) ** ("m KMGTPE".indexOf(prefix === "k" ? "K" : prefix) - 1);
}

export class VolumeGrowth implements UpkeepTask {
  readonly #parts: VolumeGrowthParts;
  readonly #growingSinceMs = new Map<string, number>();

  constructor(parts: VolumeGrowthParts) {
    this.#parts = parts;
  }

  async step(nowMs: number): Promise<string[]> {
    const { api, release, membership } = this.#parts;
    const problems: string[] = [];
    for (const component of SERVER_COMPONENTS.filter((each) => membership.of(each).length > 0)) {
      const size = (await api.statefulSet(statefulSetOf(release, component)))?.storage;
      if (size === undefined) continue;
      for (const { node } of membership.of(component))
        problems.push(...(await this.#grow(`data-${node}`, size, nowMs)));
    }
    return problems;
  }

  async #grow(name: string, size: string, nowMs: number): Promise<string[]> {
    const { api } = this.#parts;
    const claim = await api.claim(name);
    if (claim?.capacity === undefined || bytesOf(claim.capacity) >= bytesOf(size)) {
      this.#growingSinceMs.delete(name);
      return [];
    }
    if (bytesOf(claim.requested) < bytesOf(size)) {
      this.#growingSinceMs.delete(name);
      return api.resizeClaim(name, size).then(
        () => [],
        (error: Error) => [`${name} cannot grow to ${size}: ${error.message}.`],
      );
    }
    const sinceMs = this.#growingSinceMs.get(name) ?? nowMs;
    this.#growingSinceMs.set(name, sinceMs);
    if (nowMs - sinceMs < VOLUME_GROWTH_LIMIT_MS) return [];
    return [`${name} still has ${claim.capacity} instead of ${size}. For the cause, run kubectl describe pvc ${name}.`];
  }
}
