"use client";
/** What previews and receipts of erasures have in common. */
import type { Answers } from "@/live/types";
import { formatCount, plural } from "@/text/format";
import { inert } from "@/text/inert";
import { NameLink } from "@/ui/link";
import { Status } from "@/ui/status";
import { Time } from "@/ui/time";
import { addressOfObject } from "../state-explorer/search";

export type Preview = Answers["erasures"]["preview"];
export type Erasure = Answers["erasures"]["list"][number];

const OBJECTS_SHOWN = 8;
const COPY_KINDS = { backup: "Backup", archive: "Retention archive", capture: "Capture of a server" } as const;
const STATES = {
  "awaiting-approval": ["warn", "Awaits approval"],
  queued: ["accent", "Queued"],
  running: ["accent", "Running"],
  done: ["good", "Erased"],
  cancelled: ["idle", "Cancelled"],
} as const;

export const erasureHref = (id: string): string => `/erasure?id=${encodeURIComponent(id)}`;

export const isOpen = ({ state }: Pick<Erasure, "state">): boolean => state !== "done" && state !== "cancelled";

export function ErasureState({ state }: Pick<Erasure, "state">) {
  const [tone, text] = STATES[state];
  return <Status tone={tone}>{text}</Status>;
}

export function countsOf({
  versions,
  requests,
  effects,
  others,
}: Pick<Preview, "versions" | "requests" | "effects" | "others">): string {
  const further = Object.entries({ "delivered effects": effects, ...others }).filter(([, count]) => count > 0);
  const also = further.map(([what, count]) => `${what} (${formatCount(count)})`).join(", ");
  return `${plural(versions, "version")} including index entries, and the inputs and replies of ${plural(requests, "request")}${also && `; also ${also}`}`;
}

export const ObjectLink = ({ object }: { object: string }) => (
  <NameLink href={addressOfObject(object)}>
    <span className="break-all">{inert(object)}</span>
  </NameLink>
);

export function More({ count }: { count: number }) {
  return count > 0 ? <li className="text-ink-faint">and {plural(count, "more object")}</li> : null;
}

export function Versions({
  objects,
  objectCount,
  limit = OBJECTS_SHOWN,
}: Pick<Preview, "objects" | "objectCount"> & { limit?: number }) {
  const shown = objects.slice(0, limit);
  return (
    <ul>
      {shown.map(({ object, through }) => (
        <li key={object}>
          <ObjectLink object={object} />{" "}
          <span className="whitespace-nowrap text-ink-soft">
            {through === 1 ? "version 1" : `versions 1 to ${formatCount(through)}`}
          </span>
        </li>
      ))}
      <More count={objectCount - shown.length} />
    </ul>
  );
}

export function Copies({ copies }: Pick<Preview, "copies">) {
  if (copies.length === 0) return <p>No backup or archive that the cluster knows of.</p>;
  return (
    <>
      <ul>
        {copies.map(({ kind, name, at }) => (
          <li key={name}>
            {COPY_KINDS[kind]} <span className="break-all font-mono text-xs">{inert(name)}</span>{" "}
            {at !== null && (
              <span className="whitespace-nowrap text-ink-soft">
                of <Time iso={at} />
              </span>
            )}
          </li>
        ))}
      </ul>
      <p className="text-ink-soft">These keep the values until they are deleted, and so do any copies of them.</p>
    </>
  );
}
