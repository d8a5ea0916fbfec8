/** Turns state changes of nodes and servers into events, and opens and closes their incidents. */
import { isDeliberateStop, SERVER_REMOVED } from "@redoubt/protocol";
import type { NodeState, ServerCondition, ServerName, ServerState } from "@redoubt/shared";
import type { Incidents } from "../../incidents/records/incidents.ts";
import type { NodeView, ServerView } from "../../membership/views.ts";
import type { ManagerFeed } from "../../storage/feed.ts";

const LINK_VIOLATION = "link-violation";

const sentence = (text: string): string => text.slice(0, 2_000);

export function reportServerState(
  { feed, incidents }: { feed: ManagerFeed; incidents: Incidents },
  view: ServerView,
  from: ServerState,
): void {
  const { server, component, node, state: to, cause } = view;
  // Rejuvenation and upgrades replace processes on purpose.
  const isReplaced = view.report?.state === "exited" && view.report.lastExit?.isOrdered === true;
  const isFailure = to === "down" && !isReplaced;
  const severity = isFailure ? "warning" : to === "suspect" ? "notice" : "info";
  void feed.record({ kind: "server.state", severity, server, component, node, from, to, cause: sentence(cause) });
  // A violation by the next process of that name is a new incident.
  if (to === "down") void incidents.closeAbout(LINK_VIOLATION, server, "the process has exited");
  const key = `server-down:${server}`;
  if (isFailure && (from === "up" || from === "suspect") && !isDeliberateStop(cause))
    void incidents.report({
      key,
      kind: "server-down",
      title: `${server} is down`,
      severity: "warning",
      subject: server,
      text: cause,
      evidence: { node, cause },
    });
  if (to !== "up") return;
  void incidents.close(key, `${server} is up again`);
  // Earlier releases opened this incident.
  void incidents.close(`rejuvenation ${server}`, `${server} is up again`);
}

/** A removed server never comes up again, so nothing else would close its incidents. */
export function closeIncidentsOfRemoved(incidents: Incidents, server: ServerName): void {
  for (const key of [`server-down:${server}`, `disk-full:${server}`, `disk-damage:${server}`, `rejuvenation ${server}`])
    void incidents.close(key, SERVER_REMOVED);
}

/** @param machine the node's machine, if its other nodes are silent too */
export function reportNodeState(
  { feed, incidents }: { feed: ManagerFeed; incidents: Incidents },
  node: NodeView,
  from: NodeState,
  cause: string,
  machine?: string,
): void {
  const to = node.state;
  const severity = to === "down" ? "warning" : to === "suspect" ? "notice" : "info";
  const subject = { node: node.name, ...(to === "down" && machine !== undefined && { machine }) };
  void feed.record({ kind: "node.state", severity, ...subject, from, to, cause: sentence(cause) });
  const key = `node-down:${node.name}`;
  if (to === "down")
    void incidents.report({
      key,
      kind: "node-down",
      title: `${node.name} is down`,
      severity: "warning",
      subject: node.name,
      text: cause,
      evidence: { cause },
    });
  else if (to === "up") void incidents.close(key, `${node.name} is up again`);
}

/** A server that runs but cannot serve: its disk is full (docs/operate/failover.md). */
export function reportCondition(
  incidents: Incidents,
  server: ServerName,
  condition: ServerCondition | undefined,
  node?: string,
): void {
  const key = `disk-full:${server}`;
  if (condition !== "disk-full") {
    void incidents.close(key, "the disk has free space again");
    return;
  }
  void incidents.report({
    key,
    kind: "disk-full",
    title: `The disk of ${server} is full`,
    severity: "critical",
    subject: server,
    ...(node !== undefined && { node }),
    text: "It acknowledges no writes until there is free space, then resumes automatically. No data is lost.",
    evidence: { condition },
  });
}

/** Protocol violations on links, as reported by the receiving server. */
export function reportViolations(
  incidents: Incidents,
  reporter: ServerName,
  violations: readonly { readonly at: number; readonly peer: string; readonly reason: string }[],
): void {
  // Rejecting a revoked certificate is expected.
  const news = violations.filter(({ reason }) => !reason.includes("is revoked"));
  const byPeer = new Map(news.map((violation) => [violation.peer, violation]));
  for (const { peer, reason } of byPeer.values())
    void incidents.report({
      key: `${LINK_VIOLATION}:${reporter}:${peer}`,
      kind: LINK_VIOLATION,
      title: `${peer} violated the protocol on its link to ${reporter}`,
      severity: "warning",
      subject: peer,
      detail: sentence(reason),
      text: sentence(reason),
      evidence: { reporter, peer, reason },
    });
}
