/** A Kubernetes of three nodes for one test file. With E2E_KEEP=yes it stays up, and the next run uses it. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll } from "vitest";
import type { Namespaces } from "../namespaces/namespaces.ts";
import { Tunnels } from "../namespaces/tunnels.ts";
import { until } from "../wait.ts";
import { kubectl, NODES, startControlPlane } from "./control-plane.ts";
import { ARCHIVES, buildImages } from "./image.ts";
import { boot, loadImage } from "./nodes.ts";
import { ADMIN, CLIENTS, startOutside } from "./outside.ts";
import { closeSandbox, openSandbox, RUN, sandboxPid, writeInside } from "./sandbox.ts";
import { installTools } from "./tools.ts";

const IS_KEPT = process.env.E2E_KEEP === "yes";

/** Both lead to the load balancer. They are known once the tests run. */
export const urls = { clients: "", admin: "" };

async function timed(what: string, work: () => Promise<unknown>): Promise<void> {
  const startedAtMs = performance.now();
  await work();
  process.stdout.write(`# ${what}: ${Math.round((performance.now() - startedAtMs) / 1000)} s\n`);
}

async function startKubernetes(): Promise<void> {
  await openSandbox(IS_KEPT);
  await startControlPlane();
  await startOutside();
  for (const node of NODES) await boot(node);
  const all = NODES.map((node) => `node/n${node}`).join(" ");
  await until("the nodes", 180_000, () => kubectl(`wait --for=condition=Ready ${all}`), 1_000);
  writeInside("started", "");
}

export function useKubernetes(): void {
  const tunnels = new Tunnels(() => ({ pid: sandboxPid() }) as Namespaces);
  beforeAll(async () => {
    const isRunning = sandboxPid() !== undefined && existsSync(join(RUN, "started"));
    const needsImage = !isRunning || !existsSync(join(RUN, "loaded")) || process.env.E2E_REBUILD === "yes";
    await timed("tools", installTools);
    if (!isRunning) await timed("Kubernetes", startKubernetes);
    if (needsImage) {
      await timed("image", buildImages);
      for (const archive of Object.values(ARCHIVES)) await timed(archive, () => loadImage(archive));
      writeInside("loaded", "");
    }
    urls.clients = `http://127.0.0.1:${await tunnels.forward(CLIENTS.port, {})}`;
    urls.admin = `https://localhost:${await tunnels.forward(ADMIN.port, {})}`;
  });
  afterAll(async () => {
    tunnels.close();
    if (!IS_KEPT) await closeSandbox();
  });
}
