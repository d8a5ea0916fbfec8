/**
 * Collects the text of a reply. Votes carry only its digest, so the text is fetched from one replica and checked
 * against it.
 */
import { type Answer, type Digest, isErased, type ServerName, ZERO_DIGEST } from "@redoubt/shared";
import { weakQuorum } from "../../../quorum.ts";
import { checkReplyText } from "../../attribution/index.ts";
import { askMember } from "../../leases/index.ts";
import type { PendingRequest } from "../../logs/index.ts";
import type { LifecycleContext } from "../state.ts";

/** Keeps one checked text per member. */
export function keepReply(
  regulator: LifecycleContext,
  request: PendingRequest,
  from: ServerName,
  message: Pick<Answer, "reply" | "replyDigest" | "changeDigest">,
): void {
  const { reply, replyDigest } = message;
  if (reply === undefined || request.replies.get(from)?.digest === replyDigest) return;
  if (findReply(request, replyDigest) !== undefined) return;
  const isMember = request.current?.members.includes(from) || regulator.wanted?.members.includes(from);
  if (!isMember && !request.current?.designated.includes(from)) return;
  if (isErased(reply)) request.replies.set(from, { digest: ZERO_DIGEST, text: reply });
  else if (checkReplyText(regulator, request, from, message))
    request.replies.set(from, { digest: replyDigest, text: reply });
}

export function findReply(request: PendingRequest, digest: Digest): string | undefined {
  for (const reply of request.replies.values()) if (reply.digest === digest && !isErased(reply.text)) return reply.text;
  return undefined;
}

/** A single member could claim it of any request. */
export function isReplyErased({ wanted }: LifecycleContext, { replies }: PendingRequest): boolean {
  const erased = [...replies.values()].filter(({ text }) => isErased(text));
  return wanted !== undefined && erased.length >= weakQuorum(wanted.faultsTolerated);
}

/** Everybody who may hold the reply is asked for its text. */
export function askForReply(regulator: LifecycleContext, request: PendingRequest): void {
  const members = request.current?.members ?? regulator.leases.placement.domainOf(request.home).members;
  for (const member of members) {
    askMember(regulator, member, {
      requestId: request.requestId,
      attempt: request.verified?.change.attempt ?? request.current?.number ?? request.attempt,
      test: false,
      reply: true,
      escalate: false,
    });
  }
}
