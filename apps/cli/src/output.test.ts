import { afterEach, expect, test, vi } from "vitest";
import { note, print, printJson, printTable, state } from "./output.ts";

afterEach(() => vi.restoreAllMocks());

const hostile = "shop\u001b]0;owned\u0007\u202egnp";

test("a client's name cannot inject terminal escape sequences; JSON keeps it unchanged", () => {
  const written: string[] = [];
  const take = (text: string | Uint8Array): boolean => written.push(String(text)) > 0;
  vi.spyOn(process.stdout, "write").mockImplementation(take);
  vi.spyOn(process.stderr, "write").mockImplementation(take);
  print(hostile);
  note(hostile);
  printTable(["client", "state"], [[hostile, state("up")]]);
  expect(written).toHaveLength(3);
  for (const text of written) {
    expect(text).toContain("shop‹U+001B›]0;owned‹U+0007›‹U+202E›gnp");
    expect(text).not.toContain("\u001b]");
  }
  expect(written[2]).toContain(state("up"));
  printJson({ hostile });
  expect(JSON.parse(written[3] ?? "")).toEqual({ hostile });
});
