import { createLoader } from "nuqs/server";
import { expect, test } from "vitest";
import { addressOfLog, type LogView, logInput, logParsers } from "./log.ts";

const read = (address: string) => createLoader(logParsers)(new URL(address, "http://localhost"));

test("filters survive the URL", () => {
  const view: LogView = {
    log: "L1",
    internal: true,
    client: "a&b",
    operation: "transfer",
    status: "4xx",
    slower: 250,
    from: Date.UTC(2027, 0, 3, 12),
    to: Date.UTC(2027, 0, 3, 12, 5, 0, 7),
  };
  expect(read(addressOfLog(view))).toEqual(view);
  expect(addressOfLog(read("/requests"))).toBe("/requests");
});

test("invalid filters are dropped", () => {
  const view = read("/requests?log=L9&status=40&slower=-1&from=soon&to=1960-01-01T00:00:00Z");
  expect(logInput(view)).toEqual({ log: "all", limit: 100, internal: false });
});
