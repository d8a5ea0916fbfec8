/**
 * Drill F14 does three things at once: a rolling deployment, adding and removing two replicas, and rejuvenating every server except
 * the manager.
 */
import { cpSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { BUNDLE_FILES, bundleHash, readManifest, sha256 } from "../applications/load-application.ts";
import { dataLayout } from "../runtime/data-layout.ts";
import { type DrillServer, type DrillStatus, isWhole, serversOf, until } from "./channel.ts";
import type { FaultScene } from "./faults.ts";
import { findServer, type Stage } from "./stage.ts";

const COMPONENT = "state-replica";
const JOINING = 2;
/** For one more server to have its new process, or one step of a change of degrees. */
const STEP_LIMIT_MS = 120_000;

const all = (status: DrillStatus): DrillServer[] => status.nodes.flatMap(({ servers }) => servers);

/** The next version of the application, which behaves as the current one: every server has to load it. */
function layDownVersion(data: string, current: string): string {
  const { applications } = dataLayout(data);
  const folder = join(applications, `drill-${process.pid}`);
  rmSync(folder, { recursive: true, force: true });
  cpSync(join(applications, current), folder, { recursive: true });
  const contractFile = join(folder, "contract.json");
  const contract = JSON.parse(readFileSync(contractFile, "utf8")) as { version: number };
  const version = contract.version + 1;
  writeFileSync(contractFile, JSON.stringify({ ...contract, version }));
  const digests = Object.fromEntries(BUNDLE_FILES.map((name) => [name, sha256(readFileSync(join(folder, name)))]));
  const files = digests as ReturnType<typeof readManifest>["files"];
  const hash = bundleHash(files);
  writeFileSync(join(folder, "manifest.json"), JSON.stringify({ ...readManifest(folder), version, files, hash }));
  // From an earlier run, perhaps.
  rmSync(join(applications, hash), { recursive: true, force: true });
  renameSync(folder, join(applications, hash));
  return hash;
}

/** Resolves when as many replicas as wanted work and nothing else is being changed. */
async function wantReplicas({ channel }: Stage, count: number): Promise<void> {
  const from = channel.events.length;
  await channel.order({ kind: "wantServers", component: COMPONENT, count });
  const end = await until(STEP_LIMIT_MS, () =>
    channel.events
      .slice(from)
      .find((event) => event.kind === "degree.progress" && event.component === COMPONENT && event.state !== "running"),
  );
  if (end?.kind !== "degree.progress" || end.state !== "done")
    throw new Error(`${count} replicas were not reached: ${end?.kind === "degree.progress" ? end.detail : "too slow"}`);
}

/** Fails only when one more takes too long, not for how many there are. */
async function awaitNewProcesses({ channel }: Stage, before: readonly DrillServer[]): Promise<void> {
  for (let left = before; left.length > 0; ) {
    const fewer = await until(STEP_LIMIT_MS, async () => {
      const status = await channel.status();
      const old = left.filter(({ name, pid }) => [null, pid].includes(findServer(status, name)?.pid ?? null));
      return old.length < left.length ? old : undefined;
    });
    if (!fewer) throw new Error(`no new process for ${left.map(({ name }) => name).join(", ")}`);
    left = fewer;
  }
}

export const upheaval: FaultScene = {
  name: "a simultaneous upgrade, membership change and rejuvenation",
  lastsMs: 0,
  async begin(stage) {
    const { channel, data } = stage;
    const before = all(await channel.status()).filter(({ component }) => component !== "configuration-manager");
    const replicas = serversOf(await channel.status(), COMPONENT).length;
    const at = Date.now();
    const current = String(await channel.order({ kind: "currentVersion" }));
    const upgraded = channel.order({ kind: "deploy", hash: layDownVersion(data, current) });
    const joined = wantReplicas(stage, replicas + JOINING);
    await channel.order({ kind: "renew", servers: before.map(({ name }) => name) });
    const everything = Promise.all([upgraded, joined, awaitNewProcesses(stage, before)]);
    // A failure is told by the end.
    everything.catch(() => undefined);
    return {
      at,
      servers: before.map(({ name }) => name),
      async end() {
        await everything;
        // The last of them has a new process, which does not work yet: nobody may leave before.
        await until(STEP_LIMIT_MS, async () => (isWhole(await channel.status()) ? true : undefined));
        await wantReplicas(stage, replicas);
        await channel.order({ kind: "rollBack" });
      },
    };
  },
};
