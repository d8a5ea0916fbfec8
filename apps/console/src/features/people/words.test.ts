import { expect, test } from "vitest";
import { browserName, peopleCommand } from "./words.ts";

test.each([
  ["Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0", "Firefox on Linux"],
  [
    "Mozilla/5.0 (Windows NT 10.0) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/143.0 Safari/537.36 Edg/143.0",
    "Edge on Windows",
  ],
  ["Mozilla/5.0 (iPhone; CPU iPhone OS 18_0 like Mac OS X) Version/18.0 Safari/604.1", "Safari on iOS"],
  ["curl/8.0", "curl/8.0"],
  [null, "unknown client"],
])("%s is shown as %s", (agent, name) => expect(browserName(agent)).toBe(name));

test("a command is safe to paste whatever the address contains", () => {
  expect(peopleCommand("disable", "o'hara@example.org")).toBe(`npx redoubt user disable 'o'\\''hara@example.org'`);
});
