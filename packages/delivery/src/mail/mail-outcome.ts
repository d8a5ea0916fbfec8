/**
 * Classifies an SMTP failure. nodemailer retries nothing, so that is decided here. A 5xx is final only if it clearly concerns the
 * recipient or the content. Servers also report a rejected sender, a relay rule or a missing login in reply to RCPT TO, often without
 * an enhanced code or with a misleading one; those can be corrected, so the alert is kept and retried.
 */
import type { Outcome } from "../outcome.ts";

export const REPLY_MAX = 500;
/** Enhanced codes of RFC 3463, 3.2, and the wording of servers that send none. */
const NO_SUCH_RECIPIENT =
  /\b5\.1\.(1|2|3|6|10)\b|user unknown|unknown user|no such (user|mailbox)|unrouteable address/i;
const ABOUT_OUR_SETTINGS = /\b5\.(1\.[78]|7\.\d+)\b|\bsender\b|\brelay(?! recipient)|authenticat/i;
/** Too large, or unreadable (RFC 3463, 3.3, 3.4 and 3.7). */
const BAD_CONTENT = /\b5\.(2\.3|3\.4|6\.\d+)\b/;

/**
 * Gmail's 421 4.7.0 and 4.7.28, Exchange's 432 4.3.2 and its "server busy" from 4.7.500 on, congestion (RFC 3463, 3.5), and the usual
 * wordings.
 */
const THROTTLED =
  /^421[ -]4\.7\.0\b.*try again later|^432[ -]4\.3\.2\b|\b4\.(4\.5|7\.28|7\.[5-8]\d\d)\b|too (many|much|fast|busy)|server busy|rate.?limit|\b(rate|limit)\b.*\bexceeded|exceeded\b.*\b(rate|limit)\b|throttl|slow down/is;
/** A limit of one mailbox (RFC 3463, 3.3) is no reason to hold back the mail for others. */
const ABOUT_ONE_MAILBOX = /\b4\.2\.\d+\b/;

/** A sentence for a mismatch between the security setting and the server, whose own words do not explain it. */
function tlsMismatchOf(command: unknown, reply: string, message: string): string | undefined {
  const isRefused = command === "STARTTLS" && /^(5\d\d|454)\b/.test(reply);
  if (isRefused || message.includes("does not support required STARTTLS"))
    return "The mail server does not offer STARTTLS on this port. Use its submission port, usually 587, or another security setting.";
  if (/wrong version number|packet length too long/.test(message))
    return "The mail server does not use implicit TLS on this port. Choose STARTTLS, or its TLS port, usually 465.";
  if (message === "Greeting never received")
    return "The mail server sent no greeting. If this port uses implicit TLS, as 465 does, choose that setting.";
  return undefined;
}

export function outcomeOf(error: unknown): Outcome {
  const { responseCode, response, message, command, rejected } = error as Partial<Record<string, unknown>>;
  const reply = String(response || message || error).slice(0, REPLY_MAX);
  const mismatch = tlsMismatchOf(command, reply, String(message));
  if (mismatch !== undefined) return { kind: "retry", reply: mismatch };
  // nodemailer itself refuses the recipient, and would do so again.
  if (command === "API" && Array.isArray(rejected)) return { kind: "failed", reply, refused: true };
  // An address such as sender@example.org is not part of the server's wording.
  const wording = reply.replace(/\S*@\S*/g, "");
  const isPermanent = typeof responseCode === "number" && responseCode >= 500 && !ABOUT_OUR_SETTINGS.test(wording);
  if (isPermanent && command === "RCPT TO" && NO_SUCH_RECIPIENT.test(wording))
    return { kind: "failed", reply, refused: true };
  if (isPermanent && command === "DATA" && BAD_CONTENT.test(wording)) return { kind: "failed", reply, refused: false };
  const isThrottled = /^4\d\d\b/.test(reply) && THROTTLED.test(wording) && !ABOUT_ONE_MAILBOX.test(wording);
  return { kind: "retry", reply, ...(isThrottled && { isThrottled }) };
}
