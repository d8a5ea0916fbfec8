import { expect, test } from "vitest";
import { remoteOf } from "./remote-options.ts";

const saved = { address: "0.0.0.0", names: ["ops.example.org"], openMetrics: true };

test("the port is closed unless an address is given, and later starts keep or change its settings", () => {
  expect(remoteOf(undefined, {})).toBeUndefined();
  expect(remoteOf(undefined, { address: "0.0.0.0", names: ["OPS.example.org"], openMetrics: true })).toEqual(saved);
  expect(remoteOf(saved, {})).toEqual(saved);
  expect(remoteOf(saved, { names: ["none"], openMetrics: false })).toEqual({ address: "0.0.0.0", names: [] });
  expect(remoteOf(saved, { address: "none" })).toBeUndefined();
});

test.each([
  [{ names: ["ops"] }, "--admin-address: expected too"],
  [{ address: "ops" }, "--admin-address ops: an address of this machine expected"],
  [{ address: "::", names: ["https://ops"] }, "--admin-name https://ops: a host name or an IP address expected"],
  [{ address: "::", names: ["ops:7497"] }, "without scheme or port"],
  [{ address: "::", tlsCert: "/absent.pem" }, "--admin-tls-key: expected too"],
  [{ address: "::", tlsCert: "/absent.pem", tlsKey: "/absent.key" }, "--admin-tls-cert: /absent.pem: cannot be read"],
])("%j is refused", (given, message) => {
  expect(() => remoteOf(undefined, given)).toThrow(message);
});
