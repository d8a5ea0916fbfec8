import { expect, test } from "vitest";
import { logInPath, pageAfterLogIn } from "./after-log-in.ts";

test("the requested page is restored after login", () => {
  const page = "/quarantine?state=all&client=a%20b";
  const remembered = new URL(logInPath(page), "http://console").searchParams.get("page");
  expect(pageAfterLogIn(remembered ?? undefined)).toBe(page);
  expect(logInPath("/")).toBe("/login");
});

test.each([
  "//evil.example",
  "/\\evil.example",
  "https://evil.example",
  "javascript:alert(1)",
  "/\t/evil.example",
  "/login",
])("%s is not a valid redirect target", (page) => expect(pageAfterLogIn(page)).toBe("/"));
