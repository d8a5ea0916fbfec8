/**
 * Replaces the pods that `helm upgrade` has outdated, one per component at a time, and only while the component's other
 * pods are ready. It uses evictions, so the disruption budget also counts a drain that runs at the same time.
 * Pods of another protocol revision cannot work with their successors, so they are all deleted at once.
 */
import { SERVER_COMPONENTS, type ServerComponent, type ServerName } from "@redoubt/shared";
import type { KubernetesApi, PodState } from "../../../adapters/kubernetes/index.ts";
import { type HelmRelease, statefulSetOf } from "../../../runtime/configuration/helm-release.ts";
import type { DisruptionGate } from "../../membership/disruption-gate.ts";
import type { Membership } from "../../membership/membership.ts";
import type { ProblemKind } from "./problem-incident.ts";
import type { UpkeepTask } from "./upkeep.ts";

/** Time for which an upgrade in Kubernetes may wait for a pod that makes no progress, before an incident is raised. @limit Hosts */
export const ROLLOUT_WAIT_LIMIT_MS = 10 * 60_000;
const MANAGER = "configuration-manager";

export const ROLLOUT: ProblemKind = {
  key: "nodes-needed:kubernetes-upgrade",
  kind: "nodes-needed",
  title: "The upgrade is waiting for pods that are not ready",
  resolution: "The upgrade no longer waits",
};

export interface RolloutParts {
  readonly release: HelmRelease;
  readonly api: Pick<KubernetesApi, "statefulSet" | "pod" | "evictPod" | "deletePod">;
  readonly membership: Pick<Membership, "of">;
  readonly gate: Pick<DisruptionGate, "obstacleTo">;
  readonly log: { info(details: object, message: string): void };
  /** The manager's own view, which the kubelet's probe follows only after some seconds. */
  readonly isReady: (pod: string) => Promise<boolean>;
  readonly isOfOtherRevision: (pod: string) => Promise<boolean>;
  /** A server of the component is making progress with its journal or its copy of the data. */
  readonly isRecovering: (component: ServerComponent) => boolean;
}

interface Member {
  readonly name: string;
  readonly server: ServerName;
  readonly pod: PodState | undefined;
  readonly isReady: boolean;
}

/**
 * An unready pod goes first, since the upgrade may be its cure. Of several unready pods only those go that have never
 * started: the others may still hold a quorum, for example while a new manager has yet to hear from them.
 */
function nextOf(members: readonly Member[], revision: string): Member | undefined {
  const unready = members.filter(({ isReady }) => !isReady);
  return members.findLast(
    ({ name, pod }) =>
      pod !== undefined &&
      pod.revision !== revision &&
      pod.state !== "terminating" &&
      (pod.state === "pending" || unready.every((other) => other.name === name)),
  );
}

export class Rollout implements UpkeepTask {
  readonly #parts: RolloutParts;
  readonly #waitingSinceMs = new Map<ServerComponent, number>();

  constructor(parts: RolloutParts) {
    this.#parts = parts;
  }

  /** Kubernetes replaces the managers. The others follow them, so an image that does not start stops no other pod. */
  async step(nowMs: number): Promise<string[]> {
    const { api, release, membership } = this.#parts;
    const managers = await api.statefulSet(statefulSetOf(release, MANAGER));
    if (managers && !managers.isUpdated) return this.#wait(MANAGER, await this.#membersOf(MANAGER), nowMs);
    this.#waitingSinceMs.delete(MANAGER);
    const others = SERVER_COMPONENTS.filter((each) => each !== MANAGER && membership.of(each).length > 0);
    if (await this.#deleteOtherRevision(others)) return [];
    const problems: string[] = [];
    for (const component of others) problems.push(...(await this.#advance(component, nowMs)));
    return problems;
  }

  async #advance(component: ServerComponent, nowMs: number): Promise<string[]> {
    const { api, release, gate, log } = this.#parts;
    const set = await api.statefulSet(statefulSetOf(release, component));
    if (set?.revision !== undefined && !set.isUpdated) {
      const members = await this.#membersOf(component);
      const next = nextOf(members, set.revision);
      const obstacle = next && next.pod?.state !== "pending" ? gate.obstacleTo([next.server], "restart") : undefined;
      if (!next?.pod || obstacle || !(await api.evictPod(next.name, next.pod.uid)))
        return this.#wait(component, members, nowMs, obstacle?.detail);
      log.info({ pod: next.name }, "evicted an outdated pod");
    }
    this.#waitingSinceMs.delete(component);
    return [];
  }

  /** Only outdated pods count: one that the chart still wants would come back as it is. False if there was none. */
  async #deleteOtherRevision(components: readonly ServerComponent[]): Promise<boolean> {
    const { api, release, membership, log, isOfOtherRevision } = this.#parts;
    const deleteOf = async (component: ServerComponent): Promise<boolean[]> => {
      const set = await api.statefulSet(statefulSetOf(release, component));
      if (set?.revision === undefined || set.isUpdated) return [];
      return Promise.all(
        membership.of(component).map(async ({ node: name }) => {
          const pod = await api.pod(name);
          if (!pod || pod.revision === set.revision || pod.state === "terminating") return false;
          if (!(await isOfOtherRevision(name))) return false;
          await api.deletePod(name, pod.uid);
          log.info({ pod: name }, "deleted a pod of another protocol revision");
          return true;
        }),
      );
    };
    return (await Promise.all(components.map(deleteOf))).flat().includes(true);
  }

  #membersOf(component: ServerComponent): Promise<Member[]> {
    const { api, membership, isReady } = this.#parts;
    return Promise.all(
      membership.of(component).map(async ({ node: name, server }) => {
        const pod = await api.pod(name);
        return { name, server, pod, isReady: pod?.state === "ready" && (await isReady(name)) };
      }),
    );
  }

  #wait(component: ServerComponent, members: readonly Member[], nowMs: number, obstacle?: string): string[] {
    const sinceMs = this.#parts.isRecovering(component) ? nowMs : (this.#waitingSinceMs.get(component) ?? nowMs);
    this.#waitingSinceMs.set(component, sinceMs);
    if (nowMs - sinceMs < ROLLOUT_WAIT_LIMIT_MS) return [];
    const set = statefulSetOf(this.#parts.release, component);
    if (obstacle !== undefined) return [`${set} cannot spare a pod: ${obstacle}.`];
    const unready = members.filter(({ isReady }) => !isReady).map(({ name }) => name);
    if (unready.length === 0)
      return [`${set} has outdated pods. For the cause, run kubectl describe statefulset,poddisruptionbudget ${set}.`];
    return [`${set} waits for ${unready.join(", ")}. For the cause, run kubectl describe pod ${unready[0]}.`];
  }
}
