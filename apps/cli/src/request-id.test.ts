import { describe, expect, test } from "vitest";
import type { Administration } from "./administration.ts";
import { onlyMatch, requestIdText, fullRequestId } from "./request-id.ts";

const id = (beginning: string): string => beginning.padEnd(64, "0");
const unasked = {} as Administration;

describe("a request id", () => {
  test("given in full is accepted in either case, without a lookup", async () => {
    expect(await fullRequestId(unasked, requestIdText(id("AB12")))).toBe(id("ab12"));
  });

  test.each(["", "abc", "zzzzzz", `${id("a")}0`, "../../x"])("%j is refused, naming what was expected", (given) => {
    expect(() => requestIdText(given)).toThrow(/^expected a request ID: 64 hex digits/);
  });

  test("that the quarantine lists is found after it has left the regulator's logs", async () => {
    const administration = {
      requests: { log: { query: async () => ({ entries: [] }) } },
      quarantine: { list: { query: async () => ({ items: [{ requestId: id("abcdef1") }] }) } },
    } as unknown as Administration;
    expect(await fullRequestId(administration, "abcdef")).toBe(id("abcdef1"));
  });

  test("may be given as a unique prefix", () => {
    const entries = [{ requestId: id("aaaaaa1") }, { requestId: id("aaaaaa2") }, { requestId: null }];
    expect(onlyMatch("aaaaaa1", [...entries, ...entries])).toEqual({ requestId: id("aaaaaa1") });
    expect(onlyMatch("aaaaaa", entries)).toBe("several");
    expect(onlyMatch("bbbbbb", entries)).toBe("none");
  });
});
