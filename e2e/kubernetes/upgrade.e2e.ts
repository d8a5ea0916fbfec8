/** `helm upgrade` on real kubelets: from the last release, within a protocol revision while a replica is unready, and to larger volumes. */
import { strict as assert } from "node:assert";
import { describe, expect } from "vitest";
import { send } from "../harness/http.ts";
import { kubectl } from "../harness/kubernetes/control-plane.ts";
import {
  CHANGE_LIMIT_MS,
  describeAfterFailure,
  HelmCluster,
  type PodState,
} from "../harness/kubernetes/helm-cluster.ts";
import { ARCHIVES, buildImages, IMAGE } from "../harness/kubernetes/image.ts";
import { loadImage } from "../harness/kubernetes/nodes.ts";
import { inside } from "../harness/kubernetes/sandbox.ts";
import { urls, useKubernetes } from "../harness/kubernetes/test-cluster.ts";
import { builtRelease } from "../harness/release.ts";
import { check, step } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";
import { underLoad } from "./load.ts";

useKubernetes();

const RELEASED = "eaa15223";
const PODS = 13;
const POLL_MS = 2_000;

const isNew = ({ image }: PodState): boolean => image === `${IMAGE.repository}:${IMAGE.tag}`;
const runsOf = (pods: readonly PodState[]): string[] =>
  pods.map(({ name, uid, restarts }) => `${name} ${uid} ${restarts}`);

async function assertPasswordWorks(release: HelmCluster, password: string): Promise<void> {
  const browser = await release.adminCaller();
  const body = JSON.stringify({ email: "admin@redoubt.local", password });
  const logIn = async (): Promise<boolean> => {
    const { status, text } = await send(browser, "/api/auth/sign-in/email", { body, headers: { origin: urls.admin } });
    expect(status, text).toBe(200);
    return true;
  };
  await until("the login", 90_000, logIn, 5_000);
}

describe("from the last release", () => {
  const release = new HelmCluster("released");
  describeAfterFailure(release);

  const installed = step(async () => {
    const root = await builtRelease(RELEASED);
    await buildImages(root, RELEASED);
    await loadImage(ARCHIVES.redoubt);
    await release.install(["--set", `image.tag=${RELEASED}`], root);
    return release.allReady(PODS, (pod) => !isNew(pod));
  });

  /** Moves the pod's volume away, so that no successor can mount it. Returns the repair. */
  async function detachVolume({ name, node }: PodState): Promise<() => Promise<void>> {
    const volume = await release.kubectl(`get persistentvolumeclaim data-${name} -o jsonpath={.spec.volumeName}`);
    const path = `${node}/lib/volumes/${volume}`;
    const move = async (from: string, to: string): Promise<void> => {
      await inside(["mv", from, to]);
      await release.kubectl(`delete pod ${name}`);
    };
    await move(path, `${path}.away`);
    return () => move(`${path}.away`, path);
  }

  /** Waits for the condition. Meanwhile, no component may have two pods that are gone or have yet to become ready. */
  async function watchUntil(
    what: string,
    before: readonly PodState[],
    isDone: (pods: PodState[]) => boolean,
  ): Promise<PodState[]> {
    const wasReady = new Set<string>();
    const breaches = new Set<string>();
    const poll = async (): Promise<PodState[] | undefined> => {
      const pods = await release.pods();
      for (const { uid } of pods.filter(({ isReady }) => isReady)) wasReady.add(uid);
      const down = before.filter(
        ({ name }) => !pods.some((pod) => pod.name === name && !pod.isDeleted && wasReady.has(pod.uid)),
      );
      for (const { name, role } of down)
        if (down.some((other) => other.role === role && other.name !== name)) breaches.add(name);
      return breaches.size > 0 || isDone(pods) ? pods : undefined;
    };
    const pods = await until(what, CHANGE_LIMIT_MS, poll, POLL_MS);
    expect([...breaches], "pods of one component were down together").toStrictEqual([]);
    return pods;
  }

  const upgraded = check("all pods restart together, which loses no request and keeps the password", async () => {
    await installed();
    const password = await release.password();
    const figures = await underLoad(await release.newClient("load", "127.0.0.2"), async () => {
      await release.helm("upgrade", []);
      await release.allReady(PODS, isNew);
    });
    expect(await release.password()).toBe(password);
    await assertPasswordWorks(release, password);
    return figures;
  });

  check("a rolling upgrade with one replica unready keeps the quorum", [upgraded], async () => {
    const before = await release.allReady(PODS);
    const isReplaced = ({ uid }: PodState): boolean => !before.some((pod) => pod.uid === uid);
    const unready = before.find(({ name }) => name === "redoubt-replica-1") ?? assert.fail("there is no first replica");
    const healthy = (pods: readonly PodState[]) =>
      pods.filter(({ name, role }) => role === "replica" && name !== unready.name);
    return underLoad(await release.newClient("load", "127.0.0.2"), async (served) => {
      const repair = await detachVolume(unready);
      await served();
      await release.helm("upgrade", ["--set", "podAnnotations.rolled=once"]);
      const held = await watchUntil("the other components", before, (pods) => {
        const replaced = pods.filter((pod) => isReplaced(pod) && (pod.isReady || pod.name === unready.name));
        return replaced.length === PODS - healthy(before).length;
      });
      expect(runsOf(healthy(held))).toStrictEqual(runsOf(healthy(before)));
      await served();
      await repair();
      await watchUntil(
        "the replicas",
        before,
        (pods) => pods.filter((pod) => isReplaced(pod) && pod.isReady).length === PODS,
      );
    });
  });
});

describe("a new installation", () => {
  const release = new HelmCluster("new", { components: { execution: { resources: { limits: { cpu: "500m" } } } } });
  describeAfterFailure(release);

  const installed = step(async () => {
    await release.install();
    return release.allReady(PODS);
  });

  check("the first manager publishes the administrator's password", [installed], async () =>
    assertPasswordWorks(release, await release.password()),
  );

  check("a pod with half a CPU has one worker", [installed], async () => {
    // The brackets keep grep from finding itself.
    const script = "grep -las 'execution-worke[r].mjs' /proc/[0-9]*/cmdline; true";
    const found = await release.exec("redoubt-execution-1", "sh", "-c", script);
    expect(found.trim().split("\n").length, "one worker and the spare").toBe(2);
  });

  const claimsHave = (field: string, size: string): Promise<boolean> => {
    const poll = async (): Promise<boolean> => {
      const sizes = await release.kubectl(
        `get pvc -l app.kubernetes.io/component=replica -o jsonpath={.items[*].${field}.storage}`,
      );
      expect(sizes.split(" ")).toStrictEqual([size, size, size]);
      return true;
    };
    return until(`${field} of ${size}`, 180_000, poll, POLL_MS);
  };

  const volumeIncident = async (): Promise<string | undefined> => {
    const incidents = await release.incidents();
    const incident = incidents.find(({ title, closedAt }) => title.includes("grow the volumes") && closedAt === null);
    return incident && JSON.stringify(incident);
  };

  const allowExpansion = (allowVolumeExpansion: boolean): Promise<string> =>
    kubectl(`patch storageclass local -p ${JSON.stringify({ allowVolumeExpansion })}`);

  /** Local volumes have no resizer, so the test does its part. The kubelets do the rest. */
  async function growDisks(storage: string): Promise<void> {
    for (const claim of [1, 2, 3].map((number) => `data-redoubt-replica-${number}`)) {
      const volume = await release.kubectl(`get pvc ${claim} -o jsonpath={.spec.volumeName}`);
      await kubectl(`patch persistentvolume ${volume} -p ${JSON.stringify({ spec: { capacity: { storage } } })}`);
      const status = { allocatedResources: { storage }, allocatedResourceStatuses: { storage: "NodeResizePending" } };
      await release.kubectl(`patch pvc ${claim} --subresource=status -p ${JSON.stringify({ status })}`);
    }
  }

  check("volumes grow without a restart, once their class allows it", async () => {
    const before = await installed();
    const password = await release.password();
    await allowExpansion(false);
    const figures = await underLoad(await release.newClient("load", "127.0.0.2"), async () => {
      await assert.rejects(
        release.helm("upgrade", ["--set", "storage.className=other"]),
        /className: "local" expected/,
      );
      await release.helm("upgrade", ["--set", "components.replica.storage=30Gi"]);
      expect(await until("the incident", 120_000, volumeIncident, POLL_MS)).toMatch(
        /data-redoubt-replica-1 cannot grow to 30Gi/,
      );
      await allowExpansion(true);
      await claimsHave("spec.resources.requests", "30Gi");
      await growDisks("30Gi");
      await claimsHave("status.capacity", "30Gi");
      await until("the incident's end", 120_000, async () => (await volumeIncident()) === undefined, POLL_MS);
    });
    expect(runsOf(await release.pods())).toStrictEqual(runsOf(before));
    expect(await release.password()).toBe(password);
    return figures;
  });
});
