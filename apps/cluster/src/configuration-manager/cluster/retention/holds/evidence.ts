/** What open incidents need as evidence. Most need nothing: history says nothing about a dead node or a failed mail. */
import { userOf } from "@redoubt/application/internal";
import type { ManagerStore } from "@redoubt/database";
import { type IncidentGroup, POLICY_REPORTED, SHARED_ADDRESS, UNUSUAL_DELETIONS } from "@redoubt/protocol";
import { isDeletedWithin, isOfUser, isoOf } from "./scope.ts";
import type { ActiveHold, Erasable } from "./types.ts";

type Headline = IncidentGroup["headline"];

/** Besides attacks, these mean that wrong changes may have been verified, which a repair has to find. */
const MAY_NEED_REPAIR: readonly unknown[] = ["acceptance-test-suspect", POLICY_REPORTED];
/** The first only advises on a setting, and the second has a hold of its own. */
const NEED_NOTHING: readonly unknown[] = [SHARED_ADDRESS, UNUSUAL_DELETIONS];
/** An incident expires after a week, but these reports stay open until somebody has dealt with them. */
const OUTLAST_THEIR_INCIDENT: readonly string[] = ["intrusion-suspected", "server-convicted"];

export interface IncidentStore {
  readonly incidents: Pick<ManagerStore["incidents"], "openOfKinds">;
  readonly incidentGroups: Pick<ManagerStore["incidentGroups"], "open">;
}

const needsHistory = ({ about, topics = [] }: Headline): boolean =>
  MAY_NEED_REPAIR.includes(about) || (topics.includes("attacks") && !NEED_NOTHING.includes(about));

const isAboutRequest = ({ about, path }: Headline): boolean => about === undefined && path.startsWith("/quarantine");

/** @param windowMs what led to an incident is taken to have happened this long before it opened, at most */
export async function evidenceHolds(store: IncidentStore, windowMs: number): Promise<ActiveHold[]> {
  const groups = await store.incidentGroups.open();
  const reports = await store.incidents.openOfKinds(OUTLAST_THEIR_INCIDENT);
  const ofGroups = groups.flatMap(({ state, openedAt }) => {
    const { headline, findings, subjects } = state as unknown as IncidentGroup;
    return holdOf(openedAt.getTime(), windowMs, [headline, ...findings.map((each) => each.headline)], subjects);
  });
  const ofReports = reports.flatMap(({ kind, title, openedAt }) => {
    const isListed = groups.some(({ state }) => (state as unknown as IncidentGroup).headline.title === `${title}.`);
    const headline: Headline = { weight: 0, did: "", asks: null, title, path: "/isolation", about: kind };
    return isListed ? [] : holdOf(openedAt.getTime(), windowMs, [{ ...headline, topics: ["attacks"] }], []);
  });
  return [...ofGroups, ...ofReports];
}

function holdOf(openedAt: number, windowMs: number, headlines: Headline[], subjects: readonly string[]): ActiveHold[] {
  const from = openedAt - windowMs;
  const needing = headlines.filter(needsHistory);
  // A request that awaits review concerns only its sender, even if a server was replaced over it.
  const isOfSenders = headlines.some(isAboutRequest) && needing.every(({ about }) => about === undefined);
  const users = isOfSenders ? subjects.filter(userOf) : [];
  const { title, path } = needing[0] ?? (headlines[0] as Headline);
  if (needing.length === 0 && users.length === 0) return [];
  const deleted = `what ${isOfSenders ? "its sender" : "was"} deleted since ${isoOf(from)}`;
  const hold = {
    id: null,
    reason: "incident",
    text: `An open incident needs it: ${title}`,
    keeps:
      users.length > 0
        ? `the data of ${users.slice(0, 3).join(", ")}${users.length > 3 ? " and others" : ""}`
        : deleted,
    historyFrom: needing.length > 0 ? from : null,
    path,
    since: isoOf(openedAt),
  } as const;
  const isEvidence = (erasable: Erasable): boolean =>
    needing.length > 0 &&
    isDeletedWithin(erasable, from) &&
    (!isOfSenders || subjects.includes(erasable.deletedBy ?? ""));
  return [{ hold, covers: (erasable) => isEvidence(erasable) || users.some((user) => isOfUser(erasable, user)) }];
}
