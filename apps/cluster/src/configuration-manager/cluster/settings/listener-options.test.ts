import { describe, expect, test } from "vitest";
import { UsageError } from "../../../runtime/command-errors.ts";
import type { ListenerOptions } from "../../../runtime/configuration/listener-file.ts";
import { listenerAddresses, listenerSettings, publicUrl } from "../../../runtime/configuration/listener-settings.ts";
import { writeCertificate } from "../../../traffic-regulator/http/certificate.test-support.ts";
import { listenerOf } from "./listener-options.ts";

const given = (options: Partial<ListenerOptions>): ListenerOptions => ({ trustProxy: [], ...options });

describe("the listener for remote clients", () => {
  test("is disabled by default", () => {
    expect(listenerOf(undefined, given({}))).toBeUndefined();
    expect(listenerOf(undefined, given({ clientAddress: "127.0.0.1" }))).toBeUndefined();
  });

  test("keeps its saved options, and replaces those that are given again", async () => {
    const files = await writeCertificate("service.example");
    const tls = { tlsCert: files.certificate, tlsKey: files.key };
    const first = listenerOf(undefined, given({ ...tls, clientAddress: "0.0.0.0", trustProxy: ["10.0.0.0/8"] }));
    expect(first).toEqual({ address: "0.0.0.0", tls: files, trustedProxies: ["10.0.0.0/8"] });
    expect(publicUrl(first, 7400)).toBe("https://service.example:7400");
    expect(listenerOf(first, given({}))).toEqual(first);
    expect(listenerOf(first, given({ trustProxy: ["none"] }))).toEqual({ ...first, trustedProxies: [] });
    const proxied = { address: "0.0.0.0", trustedProxies: ["10.0.0.0/8"] };
    expect(listenerOf(first, given({ tlsCert: "none" }))).toEqual(proxied);
    expect(publicUrl(proxied, 7400)).toBeUndefined();
    const back = given({ tlsCert: "none", trustProxy: ["none"], clientAddress: "127.0.0.1" });
    expect(listenerOf(first, back)).toBeUndefined();
  });

  test("keeps the public URL without a trailing slash until it is cleared", () => {
    const listener = listenerOf(undefined, given({ publicUrl: "https://API.example.com/todos/" }));
    expect(listenerSettings(listenerOf(listener, given({}))).publicUrl).toBe("https://api.example.com/todos");
    expect(publicUrl(listener, 7400)).toBe("https://api.example.com/todos");
    expect(listenerOf(listener, given({ publicUrl: "none" }))).toBeUndefined();
  });

  test.each([
    [{ publicUrl: "api.example.com:80" }, "--public-url: an http or https URL"],
    [{ publicUrl: "https://api.example.com/?a=1" }, "--public-url: an http or https URL"],
    [{ clientAddress: "service.example" }, "--client-address service.example: an address of this machine expected"],
    [{ clientAddress: "0.0.0.0" }, "--client-address 0.0.0.0: --tls-cert and --tls-key expected too"],
    [{ tlsCert: "/a" }, "--tls-key: expected too"],
    [{ tlsKey: "/a" }, "--tls-cert: expected too"],
    [{ tlsCert: "/nowhere", tlsKey: "/nowhere" }, "--tls-cert: /nowhere: cannot be read (ENOENT)"],
    [{ trustProxy: ["10.0.0.0/33"] }, "--trust-proxy: 10.0.0.0/33: an address or a network expected"],
  ])("%j is refused by name", (options, message) => {
    const open = () => listenerOf(undefined, given(options));
    expect(open).toThrow(UsageError);
    expect(open).toThrow(message);
  });

  test("always listens on loopback too", () => {
    expect(listenerAddresses("0.0.0.0")).toEqual(["0.0.0.0"]);
    expect(listenerAddresses("192.0.2.1")).toEqual(["127.0.0.1", "192.0.2.1"]);
    expect(listenerAddresses("127.0.0.1")).toEqual(["127.0.0.1"]);
  });
});
