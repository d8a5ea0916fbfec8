/** The one-click unsubscribe link in messages: a single POST, without a login (RFC 8058). */
import { createHmac, timingSafeEqual } from "node:crypto";

const tokenOf = (clusterKey: string, subscriptionId: string): string =>
  createHmac("sha256", clusterKey).update(`unsubscribe ${subscriptionId}`).digest("base64url");

export function isUnsubscribeToken(clusterKey: string, subscriptionId: string, token: string): boolean {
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
