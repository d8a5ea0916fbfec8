/** What a master does with a `follow`, which also carries what the masters need to know about a replica. */
import type { FollowMessage, ServerName } from "@redoubt/shared";
import type { Sender } from "../core.ts";
import type { Followers } from "./decision-stream.ts";
import type { PrimaryParts } from "./primary/primary.ts";

export function subscribe(
  followers: Followers,
  { membership, requests, joins }: PrimaryParts,
  from: Sender,
  { after, restarted, identity, mayJoin, isFull, historyAfter }: FollowMessage,
  { primary, isPrimary }: { readonly primary: ServerName; readonly isPrimary: boolean },
): void {
  const { component, server } = from;
  if (component !== "state-replica") {
    followers.follow(from, after, primary);
    return;
  }
  if (historyAfter !== undefined) {
    followers.follow({ component, server, isHistory: true }, historyAfter, primary);
    return;
  }
  if (mayJoin && joins.holdsBack(server, identity))
    followers.holdBack(server, primary, isPrimary ? joins.offerTo(server, identity) : undefined);
  else {
    joins.forget(server);
    followers.follow(from, after, primary, isFull);
  }
  if (identity !== undefined) membership.claimed(server, identity);
  if (restarted) requests.restarted(server, after);
}
