import { describe, expect, test } from "vitest";
import { UsageError } from "../runtime/command-errors.ts";
import { checkOptions, firstStart } from "./options.ts";

const given = (settings: Record<string, string>) => ({
  data: "/data",
  defaultApplication: "/app",
  portBase: 7400,
  profile: "optimized",
  strictPaper: false,
  nodes: 5,
  degrees: {},
  settings,
});

test.each([
  [{}, true],
  [{ application: "/app" }, true],
  [{ production: true }, false],
  [{ testing: { drills: false } }, false],
  [{ host: { address: "127.0.2.1" } }, false],
  [{ application: "/mine" }, false],
])("a cluster created with %j is a demo: %s", (flags, demo) => {
  expect(firstStart(checkOptions({ ...given({}), ...flags })).demo).toBe(demo);
});

describe("how long masters keep metadata", () => {
  test.each(["0", "60000", "2592000000"])("may be %s ms", (metadataRetentionMs) => {
    expect(checkOptions(given({ metadataRetentionMs })).settings).toEqual({ metadataRetentionMs });
  });

  test.each(["1", "59999", "-60000", "a day"])(
    "is refused with the flag's name when it is %s",
    (metadataRetentionMs) => {
      expect(() => checkOptions(given({ metadataRetentionMs }))).toThrow(UsageError);
      expect(() => checkOptions(given({ metadataRetentionMs }))).toThrow(/--setting/);
    },
  );
});
