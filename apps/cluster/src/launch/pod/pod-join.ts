/** How a pod finds the active manager, and proves to it which pod it is. */
import { readFileSync } from "node:fs";
import { setTimeout as pause } from "node:timers/promises";
import { UsageError } from "../../runtime/command-errors.ts";
import { podOf, SERVICE_ACCOUNT } from "../../runtime/configuration/helm-release.ts";
import { type NodeFile, writeNodeFile } from "../../runtime/configuration/node-file.ts";
import { type Endpoint, endpointText } from "../../runtime/joining/addresses.ts";
import { JoinRefusal } from "../../runtime/joining/protocol.ts";
import { portsOf, serversMax } from "../../runtime/ports.ts";
import { joinCluster } from "../join/join-cluster.ts";
import { POD_PORT_BASE, type PodSettings } from "./pod-settings.ts";

const RETRY_MS = 1_000;

/** Every pod that can be a manager. */
export const managersOf = ({ release }: PodSettings): Endpoint[] =>
  Array.from({ length: serversMax("configuration-manager") }, (_, index) => ({
    address: podOf(release, "configuration-manager", index + 1).address,
    port: portsOf(POD_PORT_BASE).join,
  }));

/** Read each time, because the kubelet replaces the token. */
export const credentialOf = ({ tokenFile }: PodSettings) => ({
  method: SERVICE_ACCOUNT,
  secret: readFileSync(tokenFile, "utf8").trim(),
});

/** Waits until a manager admits the pod. Each new reason for a refusal is printed once. */
export async function joinAsPod(
  settings: PodSettings,
  print: (line: string) => void,
  signal: AbortSignal,
): Promise<NodeFile> {
  const { data, pin, pod, release } = settings;
  if (pin === undefined) throw new UsageError(`the ConfigMap ${release.prefix}-authority has no pin yet`);
  const managers = managersOf(settings).map(endpointText);
  const reasons = new Map<string, string>();
  for (; ; await pause(RETRY_MS, undefined, { signal }))
    for (const manager of managers) {
      try {
        const request = { data, manager, pin, credential: credentialOf(settings), address: pod.address };
        const joined = await joinCluster({ ...request, bind: "0.0.0.0", timeoutMs: 0, signal });
        const node = { ...joined, managers };
        writeNodeFile(data, node);
        return node;
      } catch (error) {
        if (!(error instanceof JoinRefusal)) throw error;
        if (reasons.get(manager) !== error.message) print(`waiting to join: ${error.message}`);
        reasons.set(manager, error.message);
      }
    }
}
