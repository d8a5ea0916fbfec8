import { describe, expect, it } from "vitest";
import { people } from "./roles.ts";

describe("roles in the log-in database", () => {
  it.each(Object.entries(people))("lets no %s log in as somebody else", (_name, role) => {
    expect(role.authorize({ user: ["impersonate"] }).success).toBe(false);
  });
  it("lets only administrators create users and revoke their sessions", () => {
    const allowed = Object.entries(people).filter(
      ([, role]) => role.authorize({ user: ["create", "ban"], session: ["revoke"] }).success,
    );
    expect(allowed.map(([name]) => name)).toEqual(["admin"]);
  });
});
