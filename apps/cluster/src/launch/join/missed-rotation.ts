/** Keeps a first host that was down during a rotation from starting with certificates that the cluster refuses. */
import { readFileSync } from "node:fs";
import { setTimeout as pause } from "node:timers/promises";
import type { MembershipMessage } from "@redoubt/shared";
import { RefusedError } from "../../runtime/command-errors.ts";
import { readClusterFile } from "../../runtime/configuration/cluster-file.ts";
import { dataLayout } from "../../runtime/data-layout.ts";
import { trustedPins } from "../../runtime/identity-files.ts";
import { checkInAt } from "../../runtime/joining/client.ts";
import { knownManagers } from "../../runtime/joining/known-managers.ts";
import { JoinRefusal } from "../../runtime/joining/protocol.ts";

/** After a power cut no manager answers. A host that starts anyway is refused, and its agent logs why. */
const ANSWER_LIMIT_MS = 2_000;

/** Rejects with the refusal of the first manager that has one. */
async function askManagers(data: string): Promise<void> {
  const layout = dataLayout(data);
  const cluster = readClusterFile(data);
  const [own] = cluster?.nodes ?? [];
  if (!cluster?.host || !own) return;
  const { directory } = JSON.parse(readFileSync(layout.membership(own.name), "utf8")) as MembershipMessage;
  const checkIn = {
    pin: trustedPins(data, own.name),
    nodeKeyPem: readFileSync(layout.localNodeKey(own.name), "utf8"),
    serial: "",
    member: { cluster: cluster.name, node: own.name, isJoined: false },
  };
  const others = knownManagers(directory, cluster).filter(({ address }) => address !== own.address);
  await Promise.all(
    others.map((manager) =>
      checkInAt([manager], checkIn).catch((error: unknown) => {
        if (error instanceof JoinRefusal && (error.code === "rotated" || error.code === "locked-out")) throw error;
      }),
    ),
  );
}

export async function refuseMissedRotation(data: string): Promise<void> {
  const answered = new AbortController();
  try {
    await Promise.race([askManagers(data), pause(ANSWER_LIMIT_MS, undefined, { signal: answered.signal })]);
  } catch (error) {
    // The start itself reports files that are missing or damaged.
    if (error instanceof JoinRefusal) throw new RefusedError(error.message);
  } finally {
    answered.abort();
  }
}
