import { expect, test } from "vitest";
import { logoutWrites } from "./logouts.ts";

const [VERIFIER, FINGERPRINT] = ["scrypt$15p3$key$salt$hash", "0123456789abcdef"];
const token = { id: "new", expiresAt: 900 };

function writesOf(tokens: readonly object[], input: object) {
  const before = new Map<string, unknown>([
    ["$credential/ada", { verifier: `${VERIFIER}$earlier` }],
    ["$revoked/ada", { tokens }],
  ]);
  return logoutWrites({
    input: { ...input, fingerprint: FINGERPRINT },
    principal: "user:ada",
    now: 100,
    id: String,
    before,
    results: undefined,
  });
}

test("a logout lists its token, and forgets the expired ones", () => {
  const [expired, live] = [100, 101].map((expiresAt) => ({ id: `until ${expiresAt}`, expiresAt }));
  expect(writesOf([expired as object, live as object], { token })).toEqual([
    { object: "$revoked/ada", value: { tokens: [live, token] } },
  ]);
});

test("a logout everywhere, and one that does not fit into the list, change the fingerprint", () => {
  const full = Array.from({ length: 200 }, (_, index) => ({ id: String(index), expiresAt: 900 }));
  for (const writes of [writesOf([token], {}), writesOf(full, { token })])
    expect(writes).toEqual([
      { object: "$credential/ada", value: { verifier: `${VERIFIER}$${FINGERPRINT}` } },
      { object: "$revoked/ada", value: null },
    ]);
});
