/** Which jobs may overlap (docs/operate/jobs.md). Any two that are not related here may. */
import { keepsState, type ServerComponent } from "@redoubt/protocol";

const TABLE = {
  "degree-change": { refusedBy: ["degree-change", "moves"], waitsFor: [] },
  moves: { refusedBy: ["degree-change", "moves"], waitsFor: ["rejuvenation"] },
  rejuvenation: { refusedBy: [], waitsFor: ["degree-change", "moves", "settings"] },
  settings: { refusedBy: [], waitsFor: ["degree-change", "moves", "rejuvenation"] },
  replacement: { refusedBy: [], waitsFor: ["degree-change", "moves", "rejuvenation", "replacement", "backup"] },
  rotation: { refusedBy: ["rotation"], waitsFor: [] },
  "index-build": { refusedBy: ["index-build"], waitsFor: ["index-cleanup"] },
  "index-cleanup": { refusedBy: [], waitsFor: ["index-build"] },
  "index-verification": { refusedBy: [], waitsFor: [] },
  repair: { refusedBy: ["repair"], waitsFor: [] },
  erasure: { refusedBy: [], waitsFor: ["repair", "backup"] },
  check: { refusedBy: ["check"], waitsFor: [] },
  review: { refusedBy: [], waitsFor: [] },
  backup: { refusedBy: ["backup"], waitsFor: [] },
  verification: { refusedBy: ["verification"], waitsFor: [] },
} as const;

export type JobKind = keyof typeof TABLE;

/** A job cannot be started while one of `refusedBy` runs, and begins no step while one of `waitsFor` is active. */
export const OVERLAPS: Record<JobKind, Record<"refusedBy" | "waitsFor", readonly JobKind[]>> = TABLE;

type Named = { readonly kind: string; readonly subject?: string | undefined };

/** The one exception: two components may change their degrees at once, unless both keep state. */
export const areIndependent = (...pair: [Named, Named]): boolean =>
  pair.every(({ kind }) => kind === "degree-change") &&
  pair[0].subject !== pair[1].subject &&
  !pair.every(({ subject }) => keepsState(subject as ServerComponent));
