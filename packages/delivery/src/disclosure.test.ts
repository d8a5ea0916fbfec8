import { expect, test } from "vitest";
import { addressHint, replyCode, shownAddress, withoutToken } from "./disclosure.ts";

test.each([
  ["slack", "https://hooks.slack.com/T/secret", "hooks.slack.com/…cret", "hooks.slack.com/…cret", "hooks.slack.com"],
  ["webhook", "https://example.org/?t=secret", "https://example.org/?t=secret", "example.org/…cret", "example.org"],
  [
    "alertmanager",
    "https://ada:pw@example.org/alerts",
    "https://…@example.org/alerts",
    "example.org/…erts",
    "example.org",
  ],
  ["email", "a@example.org", "a@example.org", "a@example.org", "…@example.org"],
  ["sms", "+4915112345678", "+4915112345678", "+4915112345678", "+49…"],
])(
  "the %s address %s is %s to its owner, %s to administrators and %s in the audit log",
  (channel, address, ...shown) => {
    expect([shownAddress(channel, address), withoutToken(address), addressHint(withoutToken(address))]).toEqual(shown);
  },
);

test.each([
  ["404 Not Found: no hook /x/secret", "404 Not Found"],
  ["given up after 100 attempts: 550 5.1.1 <ada@example.org>: user unknown", "given up after 100 attempts: 550 5.1.1"],
  ["550 ada is unknown", "550"],
  ["credential check: getaddrinfo ENOTFOUND secret.example.org", "credential check: ENOTFOUND"],
  ["bounced: item-not-found: ada is unknown", "bounced: item-not-found"],
  ["Invalid recipient ada@example.org", "Invalid recipient"],
  ["no mail server is set up", "no mail server is set up"],
  ["<ada@example.org>", "an error"],
])("everybody reads the reply %j as %j", (reply, code) => {
  expect(replyCode(reply)).toBe(code);
});
