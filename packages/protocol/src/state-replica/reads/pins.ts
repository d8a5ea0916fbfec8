/**
 * Pins a read for the regulator (docs/internals/protocol.md §3): evaluates its access list at a read point, and names the
 * results and versions. No application code runs, so members do this in the basic profile and for suspected attacks too.
 */
import { LIMITS, type Pin, type PinReadMessage, type ServerName, type VersionReference } from "@redoubt/shared";
import type { ReadBytes } from "../../application-port.ts";
import { put, send } from "../../core.ts";
import type { Replica, Step } from "../context.ts";
import { isOpenForChanges } from "../storage/clusters.ts";
import type { Needs } from "../storage/object-store.ts";
import { withRecords } from "../storage/record-reads.ts";
import { bytesOfVersion } from "../storage/versions.ts";
import { pagesAt, stateAtPoint } from "./read-point.ts";

export function receivePinRead(replica: Replica, step: Step, from: ServerName, message: PinReadMessage): void {
  const answer = (later: Step, pin?: Pin): void =>
    put(later, send("traffic-regulator", from, { kind: "pinned", question: message.question, ...(pin && { pin }) }));
  const evaluate = (later: Step, needs: Needs): void => {
    const pin = pinOf(replica, message, needs);
    if (needs.size === 0) answer(later, pin);
  };
  withRecords(replica, step, evaluate, { failed: (later) => answer(later) });
}

function pinOf({ store, applications }: Replica, message: PinReadMessage, needs: Needs): Pin | undefined {
  const { cluster, epoch, read, at } = message;
  const chain = store.clusters.get(cluster);
  const state = chain.installed.epoch === epoch && isOpenForChanges(chain) && stateAtPoint(store, message);
  if (!state) return undefined;
  const given = new Map(at.map((reference) => [reference.object, reference]));
  const found = new Map<string, VersionReference>();
  const bytesOf: ReadBytes = (object) => {
    const reference = given.get(object);
    const version = reference ? { ...reference, ...bytesOfVersion(store, reference, needs) } : state(object, needs);
    // A longer name can come only from a damaged page, and the regulator would close the link over it.
    if (version?.bytes !== undefined && object.length <= LIMITS.objectNameBytesMax)
      found.set(object, { object, number: version.number, epoch: version.epoch, c1: version.c1 });
    return version?.bytes;
  };
  const { data } = applications.of(read.applicationVersion) ?? {};
  const pinned = data?.pin?.(read, read.input, bytesOf, pagesAt(store, state, needs));
  const reads = pinned?.objects.flatMap((object) => found.get(object) ?? []);
  return pinned && reads?.length === pinned.objects.length ? { results: pinned.results, reads } : undefined;
}
