import { resolve } from "node:path";
import { expect, test } from "vitest";
import { parseSettings } from "./config.ts";

test("settings are read as NAME=VALUE or NAME VALUE, and lists by repetition or commas", () => {
  const proxies = { "trust-proxy": ["10.0.0.1", "10.0.0.2"] };
  expect(parseSettings(["trust-proxy", "10.0.0.1", "10.0.0.2"], true)).toEqual(proxies);
  expect(parseSettings(["trust-proxy=10.0.0.1, 10.0.0.2"], true)).toEqual(proxies);
  expect(parseSettings(["user-issuer=https://id.example=a,b"], true)).toEqual({
    "user-issuer": ["https://id.example=a,b"],
  });
});

test("a file is resolved only if it is on this host", () => {
  expect(parseSettings(["tls-cert=a.crt", "tls-key=none"], true)).toEqual({
    "tls-cert": [resolve("a.crt")],
    "tls-key": ["none"],
  });
  expect(parseSettings(["tls-cert=a.crt"], false)).toEqual({ "tls-cert": ["a.crt"] });
});

test.each([["trust-proxy"], ["trust-proxy="]])("%s without a value is refused", (word) => {
  expect(() => parseSettings([word], true)).toThrow("none restores the default");
});
