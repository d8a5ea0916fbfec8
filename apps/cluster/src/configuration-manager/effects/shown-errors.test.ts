import { MASK, type OutboxEntry } from "@redoubt/application/internal";
import { expect, test } from "vitest";
import { maskedError, maskedErrors } from "./shown-errors.ts";
import type { CallOutbox } from "./system-requests.ts";

const payload = { to: "+999551234567", mail: "Ada@example.org", text: "Dear Jürgen 山田, your HIV test", fee: 400 };

test.each([
  ["400 Bad Request: +999551234567 is not mobile (21211)", "400 Bad Request: +# is not mobile (21211)"],
  ["400 invalid: (055) 123-45-67", "400 invalid: (#"],
  ["400 invalid: to=%2B999551234567", "400 invalid: to=%2B#"],
  ["[sent 12] 550 <ADA@EXAMPLE.ORG>: unknown user", "550 <#>: unknown user"],
  ["422 forbidden word hiv in: Dear Jürg", "422 forbidden word # in: #"],
  ['422 "J\\u00fcrgen" and 山田様', '422 "J\\#" and #'],
  ["Outcome unknown: your test. 400 over 400", "Outcome unknown: your test. 400 over #"],
  [
    "The recipient's domain example.org is not allowed for mail.",
    "The recipient's domain example.org is not allowed for mail.",
  ],
])("the error %s is masked", (error, expected) => {
  expect(maskedError(error, payload)).toBe(expected.replaceAll("#", MASK));
});

test("payloads are read in as many replies as they need, and without one only the status is left", async () => {
  const entries = ["a", "b", "gone", "c"].map((id) => ({ id, error: "400 Ada is unknown" }) as OutboxEntry);
  const outbox = async (_: string, { ids }: { ids: string[] }) => ({
    effects: ids
      .filter((id) => id !== "gone")
      .slice(0, 1)
      .map((id) => ({ id, payload })),
  });
  const known = `400 ${MASK} is unknown`;
  expect([...(await maskedErrors(outbox as unknown as CallOutbox, entries)).values()]).toEqual([
    known,
    known,
    `400 ${MASK}`,
    known,
  ]);
});
