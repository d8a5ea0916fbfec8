import { execFileSync } from "node:child_process";
import { expect, test } from "vitest";
import { shellWord } from "./shell-word.ts";

test.each(["/srv/my-service/.redoubt", "Zoë's Ordner", '$(false) `x` "y" \\', "", "a\nb", "*"])(
  "%j is one word for a shell",
  (text) => {
    expect(execFileSync("sh", ["-c", `printf %s. ${shellWord(text)}`], { encoding: "utf8" })).toBe(`${text}.`);
  },
);

test("a plain name is not quoted", () => {
  expect(shellWord("/srv/my-service/.redoubt")).toBe("/srv/my-service/.redoubt");
});
