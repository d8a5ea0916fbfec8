/** A job of each kind that works on servers and hosts, with the result that it must have. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { SERVER_COMPONENTS } from "@redoubt/shared";
import { expect } from "vitest";
import { createCertificateAuthority } from "../../../adapters/certificates/certificate-authority.ts";
import { readStaged } from "../../../adapters/certificates/staged-secrets.ts";
import { writeSecretFiles } from "../../../adapters/disk/secret-files.ts";
import { dataLayout } from "../../../runtime/data-layout.ts";
import { Convictions } from "../../incidents/convictions/convictions.ts";
import { Degrees } from "../../replication/degrees/degrees.ts";
import { Moves } from "../../replication/placement/moves.ts";
import { InstantCluster, wanted } from "../../testing/instant-cluster.test-support.ts";
import type { Boot, Process } from "../../testing/interruptions.test-support.ts";
import { Rejuvenation } from "../rejuvenation/rejuvenation.ts";
import { Rotation } from "../rotation/rotation.ts";
import { Rollout } from "../settings/rollout.ts";

export const ada = { name: "ada", role: "admin", via: "local" } as const;
export const audit = { append: async () => ({ finish: async () => undefined }) };
const tolerant = {
  statusOf: () => ({ faultsToleratedNow: 2, faultsToleratedByDesign: 2 }),
  surge: { has: () => false },
};

type Parts = ReturnType<InstantCluster["partsOver"]> & Pick<Process, "jobs">;

function onCluster(boot: (parts: Parts, world: InstantCluster, process: Process) => ReturnType<Boot>): Boot {
  const world = new InstantCluster();
  return (process) => {
    const parts = { ...world.partsOver(process.memory), jobs: process.jobs };
    if (!world.membership.isPlaced) {
      for (const name of ["b", "c"]) world.join(name);
      world.membership.want(wanted);
    }
    return boot(parts, world, process);
  };
}

export function degreeChange(component: "state-replica" | "execution-server", target: number): Boot {
  const counts: Record<string, number> = { ...wanted };
  const list = () => SERVER_COMPONENTS.map((name) => ({ component: name, wanted: counts[name] ?? 0 }));
  const plan = { state: "planned" };
  const stored = {
    list,
    get: () => null,
    addPlan: (row: object) => Object.assign(plan, row),
    plan: () => plan,
    runningPlans: () => (plan.state === "running" ? [plan] : []),
    changePlan: (_id: string, from: string[], change: object) =>
      from.includes(plan.state) && Object.assign(plan, change),
    apply() {
      counts[component] = target;
      return { ok: true, value: Object.assign(plan, { state: "running" }) };
    },
  };
  return onCluster(async (parts, world, { database }) => {
    const placed = () => world.membership.of(component).length;
    const before = placed();
    const shares: number[] = [];
    const record = async () => {
      for (const { progress, isRunning } of parts.jobs.of(["degree-change"]))
        if (progress && isRunning) shares.push(progress.done / progress.total);
    };
    const degrees = new Degrees({ ...parts, feed: { record }, database: database({ degrees: stored }) } as never);
    await degrees.open({ degrees: list() as never, plansRunning: stored.runningPlans().length });
    expect(Math.abs(target - placed()), "a new manager goes no stage back").toBeLessThanOrEqual(
      Math.abs(target - before),
    );
    return {
      start: async () => degrees.apply(await degrees.plan({ component, unit: "count", target }, ada), ada),
      check() {
        expect([placed(), plan.state]).toEqual([target, "done"]);
        expect(shares, "a running change never shows 100 %").not.toContain(1);
      },
    };
  });
}

export const removal = (): Boot =>
  onCluster(async (parts, world) => {
    const moves = new Moves(parts);
    moves.open(audit);
    const orders = () => world.membership.placement.filter(({ rebuild, ended }) => rebuild ?? ended);
    return {
      start: () => moves.start({ name: "c" }, ada),
      check: () => expect([world.nodes.get("c"), world.on("c"), orders()]).toEqual([undefined, [], []]),
    };
  });

const RESTARTED = ["execution-server-1", "traffic-regulator-2"];

function restarted({ membership }: InstantCluster): string[] {
  const first = membership.find("state-master-1")?.incarnation;
  return membership.placement.flatMap(({ server, incarnation }) => (incarnation === first ? [] : server)).sort();
}

export const rejuvenation = (): Boot =>
  onCluster(async (parts, world, { send }) => {
    const server = { ...parts.server, send: (node: string) => send(() => world.restart(node)) };
    const cluster = { settings: { rejuvenationMs: 0 } };
    const subject = new Rejuvenation({ ...parts, server, cluster, degrees: tolerant } as never);
    subject.jobs.open();
    return {
      start: () => subject.ask([...RESTARTED, "b"], ada),
      check: () => expect([restarted(world), [...world.restarts.keys()]]).toEqual([RESTARTED, ["b"]]),
    };
  });

export const settingsRollout = (): Boot =>
  onCluster(async (parts, world) => {
    const rollout = new Rollout(parts);
    rollout.jobs.open();
    return {
      start() {
        for (const server of RESTARTED) Object.assign(world.membership.find(server) ?? {}, { settings: {} });
        parts.memory.value.settings = { changes: {}, awaited: RESTARTED };
        rollout.begin();
      },
      check: () => expect([restarted(world), rollout.pending]).toEqual([RESTARTED, []]),
    };
  });

export const replacement = (server: string): Boot =>
  onCluster(async (parts, world, { send }) => {
    const isolation = { capture: () => send(() => world.restart(server)), hasArchive: () => true };
    // A journal is emptied only for the next process.
    const viewOf = (name: string) => {
      const view = parts.registry.server(name);
      return world.restarts.has(name) ? view : { ...view, report: { ...view?.report, rebuilt: undefined } };
    };
    const registry = { ...parts.registry, server: viewOf };
    const convictions = new Convictions({ ...parts, registry, isolation } as never);
    convictions.open({ settings: new Map() });
    const fact = { server, component: server.slice(0, -2), act: "lie", detail: "", accusation: { generation: 0 } };
    return {
      start: () => convictions.take(fact as never),
      check() {
        expect(convictions.list().convictions).toMatchObject([{ state: "replaced" }]);
        expect([world.restarts.get(server), world.membership.find(server)?.rebuild]).toEqual([1, undefined]);
      },
    };
  });

export async function rotation(data: string): Promise<Boot> {
  const [layout, old, revoked] = [dataLayout(data), "old".repeat(20), new Set<string>()];
  await createCertificateAuthority(layout.authority, "test");
  writeSecretFiles(data, { "secrets/admin-token": old, "secrets/auth-secret": old });
  return onCluster(async (parts, _world, { outside, exit }) => {
    const subject = new Rotation({
      ...parts,
      server: { environment: { data }, layout },
      agents: { ask: () => outside(() => ({ pending: null, nextNodeKey: null })) },
      joining: { withdrawInvitations: () => undefined },
      membership: { replace: exit },
    } as never);
    const revoke = (name = "logins") => outside(() => void revoked.add(name));
    const tokens = { list: async () => [{ name: "token", state: "active" }], revoke };
    subject.open({ audit, people: { revokeLogins: revoke }, tokens });
    return {
      start: () => subject.start("access", ada),
      check() {
        expect(readFileSync(join(data, "secrets/admin-token"), "utf8")).not.toBe(old);
        expect([[...revoked], readStaged(layout.authority)]).toEqual([["logins", "token"], undefined]);
      },
    };
  });
}
