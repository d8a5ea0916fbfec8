/** The one-click unsubscribe link in messages: a single POST, without a login (RFC 8058). */
import { createHmac, timingSafeEqual } from "node:crypto";
import { audited } from "../../access/audit/audit.ts";
import { AdministrationError, type AuditTrail } from "../../api/actor.ts";
import type { BaseParts } from "../../links/base-parts.ts";
import { addressKey } from "./subscribers/subscribers.ts";

/** Anybody may hold a link: mails are forwarded, and a list has many readers. */
const LINK_HOLDER = { name: "anonymous", role: "", via: "link" } as const;

const tokenOf = (clusterKey: string, subscriptionId: string): string =>
  createHmac("sha256", clusterKey).update(`unsubscribe ${subscriptionId}`).digest("base64url");

function isUnsubscribeToken(clusterKey: string, subscriptionId: string, token: string): boolean {
  const [expected, given] = [Buffer.from(tokenOf(clusterKey, subscriptionId)), Buffer.from(token)];
  return expected.length === given.length && timingSafeEqual(expected, given);
}

export function unsubscribeUrl(consoleUrl: string, clusterKey: string, subscriptionId: string): string {
  const query = new URLSearchParams({ subscription: subscriptionId, token: tokenOf(clusterKey, subscriptionId) });
  return `${consoleUrl}/unsubscribe?${query}`;
}

/** One-click unsubscription requires HTTPS (RFC 8058, 3.1). Without it, a mail client opens the page. */
export const unsubscribeHeaders = (url: string): Record<string, string> => ({
  "list-unsubscribe": `<${url}>`,
  ...(url.startsWith("https:") && { "list-unsubscribe-post": "List-Unsubscribe=One-Click" }),
});

interface LinkParts extends BaseParts<"database"> {
  readonly webhookKey: string;
  readonly remove: (subscriptionId: string) => Promise<void>;
}

export class UnsubscribeLinks {
  readonly #parts: LinkParts;

  constructor(parts: LinkParts) {
    this.#parts = parts;
  }

  /**
   * Removes the link's subscription. Audited first.
   * @returns the links of the address's other verified subscriptions, as paths
   */
  async follow(subscriptionId: string, token: string, audit: AuditTrail): Promise<string[]> {
    const { database, webhookKey, remove } = this.#parts;
    const isValid = isUnsubscribeToken(webhookKey, subscriptionId, token);
    const all = isValid ? await database.answering((store) => store.subscriptions.list(null)) : [];
    const own = all.find(({ id }) => id === subscriptionId);
    if (!own) throw new AdministrationError("not-found", "This link does not belong to a subscription.");
    const record = {
      actor: LINK_HOLDER,
      action: "subscriptions.unsubscribe",
      subject: own.id,
      reason: null,
      detail: "{}",
    };
    await audited(audit, record, () => remove(own.id));
    const others = all.filter(
      (each) => each !== own && each.verifiedAt !== null && addressKey(each) === addressKey(own),
    );
    return others.map(({ id }) => unsubscribeUrl("", webhookKey, id));
  }
}
