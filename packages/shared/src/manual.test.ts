import { expect, test } from "vitest";
import { withManualPaths } from "./manual.ts";

test.each([
  ["expired (see docs/operate/hosts.md#tokens).", "expired (see /opt/$&/docs/operate/hosts.md#tokens)."],
  ["See docs/operate/hosts.md.", "See /opt/$&/docs/operate/hosts.md."],
  ["cannot read docs/operate/hosts.md", "cannot read docs/operate/hosts.md"],
])("%j is printed as %j", (message, printed) => {
  expect(withManualPaths(message, "/opt/$&")).toBe(printed);
});
