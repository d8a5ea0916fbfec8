import { writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { expect, test } from "vitest";
import { testFolder } from "./test-folder.test-support.ts";
import { browserOn, NoBrowser } from "../setup/browser.mjs";

test("a browser is found anywhere on the PATH, and one that does not start is passed over", () => {
  const [first, second] = [testFolder(), testFolder()];
  writeFileSync(join(first, "chromium-browser"), "#!/bin/sh\nexit 1\n", { mode: 0o755 });
  writeFileSync(join(second, "google-chrome"), "#!/bin/sh\n", { mode: 0o755 });
  expect(browserOn(first)).toBeUndefined();
  expect(browserOn([first, second].join(delimiter))).toBe(join(second, "google-chrome"));
});

test("the lack of a browser is recognised behind failed prerequisites, and other errors are not taken for it", () => {
  const lack = new NoBrowser();
  const failed = (cause: Error) => new Error("The prerequisite failed", { cause });
  expect(NoBrowser.behind(failed(failed(lack)))).toBe(lack);
  expect(NoBrowser.behind(failed(new Error("timed out")))).toBeUndefined();
});
