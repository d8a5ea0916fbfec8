/** What is wrong with the service in one sample. */
import type { ServerName } from "@redoubt/shared";
import type { ServerComponent } from "../placement.ts";

export interface GroupSample {
  readonly component: ServerComponent;
  /** Servers that can do their work. */
  readonly working: number;
  /** The servers that cannot. */
  readonly missing: readonly ServerName[];
  /** Working servers that could not take over from one that fails. */
  readonly unready?: readonly { readonly server: ServerName; readonly cause: string }[];
  readonly quorum: number;
  readonly faultsToleratedByDesign: number;
}

export interface ServiceSample {
  readonly groups: readonly GroupSample[];
  /** A traffic regulator is the primary and admits requests. */
  readonly hasPrimary: boolean;
  /** The regulator refuses requests because it reaches no quorum. */
  readonly isBelowQuorum: boolean;
  /** Replicas that a change in flight waits for, although a majority answers. */
  readonly neededReplicas: readonly ServerName[];
  /** How long requests have been overdue without any being verified. */
  readonly stalledMs: number;
  /** Requests since the previous sample that got their reply, and that got a status of 500 or above. */
  readonly succeeded: number;
  readonly failed: number;
}

export interface Symptom {
  readonly kind: "quorum" | "stalled" | "errors";
  /** Short enough for a subject line. */
  readonly title: string;
  readonly detail: string;
}

const ERROR_SHARE = 0.2;
const STALLED_MS = 5_000;

/** In the order in which one explains the next. Requests do not need a configuration manager. */
const QUORUM_TITLES: readonly (readonly [ServerComponent, string])[] = [
  ["state-replica", "state replicas have lost quorum"],
  ["state-master", "state masters have lost quorum"],
  ["execution-server", "no execution server is available"],
  ["acceptance-test-server", "too few acceptance test servers are available"],
];

const describe = ({ component, working, missing }: GroupSample): string =>
  `${working} of ${working + missing.length} ${component.replaceAll("-", " ")}s working` +
  (missing.length === 0 ? "" : ` (not working: ${missing.join(", ")})`);

/** The likeliest cause first; empty when clients are served. */
export function symptomsOf(sample: ServiceSample): Symptom[] {
  const { groups, hasPrimary, isBelowQuorum, neededReplicas, stalledMs, succeeded, failed } = sample;
  const symptoms = QUORUM_TITLES.flatMap(([component, title]): Symptom[] => {
    const group = groups.find((each) => each.component === component);
    if (group === undefined || group.working >= group.quorum) return [];
    return [{ kind: "quorum", title, detail: `${describe(group)}, ${group.quorum} needed` }];
  });
  if (!hasPrimary) {
    const regulators = groups.find(({ component }) => component === "traffic-regulator");
    const detail = regulators === undefined ? "none is placed" : describe(regulators);
    symptoms.push({ kind: "quorum", title: "no traffic regulator accepts requests", detail });
  }
  const need =
    neededReplicas.length > 0 &&
    symptoms.length === 0 &&
    `a change that may have been answered cannot be decided without ${neededReplicas.join(" or ")}: start or replace it`;
  if (isBelowQuorum && symptoms.length === 0) {
    const detail = need || "the traffic regulator cannot reach enough state replicas or masters and answers 503";
    symptoms.push({ kind: "quorum", title: "quorum is unavailable", detail });
  }
  if (stalledMs >= STALLED_MS) {
    const overdue = `pending requests are ${Math.round(stalledMs / 1000)} s overdue`;
    const detail = need && !isBelowQuorum ? `${overdue}, because ${need}` : overdue;
    symptoms.push({ kind: "stalled", title: "no request is being verified", detail });
  }
  if (failed > 0 && failed >= ERROR_SHARE * (failed + succeeded)) {
    const detail = `${failed} of the last ${failed + succeeded} requests got a 5xx status`;
    symptoms.push({ kind: "errors", title: "requests are failing", detail });
  }
  return symptoms;
}

/** One line for each group that has its quorum but tolerates fewer faults than it is designed for. */
export function lostTolerance({ groups }: Pick<ServiceSample, "groups">): string[] {
  return groups.flatMap((group) => {
    const { working, quorum, unready = [], faultsToleratedByDesign: byDesign } = group;
    const now = Math.max(0, working - unready.length - quorum);
    if (working < quorum || now >= byDesign) return [];
    const causes = unready.map(({ server, cause }) => `; ${server} is not ready to take over: ${cause}`).join("");
    return [`${describe(group)}: faults tolerated ${now}, by design ${byDesign}${causes}`];
  });
}
