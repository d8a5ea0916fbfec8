import { describe, expect, test } from "vitest";
import type { Administration } from "./administration.ts";
import { requestIdText, fullRequestId } from "./request-id.ts";

const id = (beginning: string): string => beginning.padEnd(64, "0");
const unasked = {} as Administration;

describe("a request id", () => {
  test("given in full is accepted in either case, without a lookup", async () => {
    expect(await fullRequestId(unasked, requestIdText(id("AB12")))).toBe(id("ab12"));
  });

  test.each(["", "abc", "zzzzzz", `${id("a")}0`, "../../x"])("%j is refused, naming what was expected", (given) => {
    expect(() => requestIdText(given)).toThrow(/^expected a request ID: 64 hex digits/);
  });

  test("may be given as a prefix, which the manager completes", async () => {
    const query = async ({ idPrefix }: { idPrefix: string }) => ({ requestId: id(`${idPrefix}1`) });
    const administration = { requests: { find: { query } } } as unknown as Administration;
    expect(await fullRequestId(administration, "abcdef")).toBe(id("abcdef1"));
  });
});
