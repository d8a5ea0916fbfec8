import { createLoader } from "nuqs/server";
import { describe, expect, it } from "vitest";
import { pageOf, placeParsers } from "./place.ts";
import {
  addressOf,
  addressOfObject,
  addressOfRequest,
  commandOf,
  fromLocalField,
  lastMinutesOf,
  searchParsers,
  toLocalField,
  versionsInput,
} from "./search.ts";

const read = (address: string) => createLoader(searchParsers)(new URL(address, "http://console"));
const readPlace = createLoader(placeParsers);
const noSearch = read("/state");
const request = "ab".repeat(32);

describe("a search in the URL", () => {
  it("survives a round trip", () => {
    const versions = { ...noSearch, show: "versions", request, server: "execution-server-1" } as const;
    const window = { from: "2026-03-01T12:00:00.000Z", to: "2026-03-01T13:00:00.000Z", before: "1.2.3" };
    for (const search of [noSearch, { ...noSearch, prefix: "account/a&b=%" }, { ...versions, ...window }])
      expect(read(addressOf(search))).toEqual(search);
    expect(read(addressOf({ ...versions, show: "reads", status: "invalid" }))).toMatchObject({
      show: "reads",
      status: "invalid",
      request,
    });
    expect(addressOf(noSearch)).toBe("/state");
  });

  it("drops invalid values", () => {
    expect(read("/state?show=all&request=zz&from=yesterday&before=%27--")).toEqual(noSearch);
  });

  it("leads to requests, and to one version of an object whatever its name", () => {
    expect(addressOfRequest(request)).toBe(`/requests/${request}`);
    expect(addressOfObject("note/a b/c?", { number: 7, epoch: 2 })).toBe("/state/note%2Fa%20b%2Fc%3F?version=7.2");
  });

  it("distinguishes an invalid version from the verified one and from others with its number", () => {
    const invalid = { number: 7, epoch: 2, status: "invalid", c1: "ab".repeat(32), slot: 90 } as const;
    const address = addressOfObject("a/1", invalid);
    expect(address).toBe("/state/a%2F1?version=7.2.abababab");
    expect(readPlace(new URL(address, "http://c").searchParams).version).toBe("7.2.abababab");
  });

  it("selects the last ten minutes in one step, in any view", () => {
    const now = Date.parse("2026-03-01T12:10:00Z");
    const from = "2026-03-01T12:00:00.000Z";
    expect(lastMinutesOf(noSearch, now)).toEqual({ ...noSearch, show: "versions", from });
    const reads = { ...noSearch, show: "reads", server: "execution-server-1", before: "1.2.3" } as const;
    expect(lastMinutesOf(reads, now)).toEqual({ ...reads, from, before: "" });
    expect(versionsInput(reads)).toMatchObject({ reads: true });
  });

  it("finds the page of a version that the newest page does not show", () => {
    const place = readPlace(
      new URL(addressOfObject("a/1", { number: 7, epoch: 2, slot: 90 }), "http://c").searchParams,
    );
    const newest = { versions: [{ number: 60, epoch: 2 }], older: "300.60" };
    expect(pageOf(place, newest)).toBe("90.8");
    expect(pageOf(place, { versions: [{ number: 7, epoch: 2 }], older: "90.7" })).toBe("");
    expect(pageOf(readPlace("?version=7.2&slot=x"), newest), "without a slot, page by page").toBe("300.60");
    expect(pageOf(place, { versions: [{ number: 6, epoch: 2 }], older: "80.6" }), "a missing one ends the search").toBe(
      "",
    );
  });

  it("queries only the given filters, and gives the equivalent command", () => {
    const search = { ...noSearch, show: "versions", server: "execution-server-1" } as const;
    expect(versionsInput(search)).toEqual({ limit: 50, executionServer: "execution-server-1" });
    expect(commandOf(search)).toBe("npx redoubt state list --server execution-server-1");
    expect(commandOf({ ...noSearch, prefix: "account/1" })).toBe("npx redoubt state list account/1");
  });
});

describe("a time field", () => {
  it("holds the user's local time, to the minute", () => {
    const local = toLocalField("2026-03-01T12:34:56.000Z");
    expect(local).toMatch(/^2026-0[23]-\d\dT\d\d:\d[49]$/);
    expect(fromLocalField(local)).toBe("2026-03-01T12:34:00.000Z");
    expect([toLocalField(""), fromLocalField("")]).toEqual(["", ""]);
  });
});
