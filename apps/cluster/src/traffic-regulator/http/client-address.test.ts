import { describe, expect, test } from "vitest";
import { AMBIGUOUS, clientAddress, TrustedProxies } from "./client-address.ts";

const PROXIES = new TrustedProxies(["10.0.0.0/24", "2001:db8:1::/48", "192.0.2.200"]);

const through = (socket: string, forwardedFor?: string, forwarded?: string) =>
  clientAddress(socket, { forwardedFor, forwarded }, PROXIES);

describe("the client's address", () => {
  test("is the socket's, whatever a client says about itself", () => {
    expect(through("::ffff:127.9.0.7", "1.2.3.4", "for=1.2.3.4")).toBe("127.9.0.7");
    expect(clientAddress("10.0.0.1", { forwardedFor: "1.2.3.4", forwarded: undefined }, new TrustedProxies([]))).toBe(
      "10.0.0.1",
    );
  });

  test("is what a trusted proxy saw, not what was told to it", () => {
    expect(through("10.0.0.1", "6.6.6.6, 127.9.0.7")).toBe("127.9.0.7");
    expect(through("10.0.0.1", "6.6.6.6, 127.9.0.7, 10.0.0.2")).toBe("127.9.0.7");
    expect(through("10.0.0.1", undefined, 'for=6.6.6.6, for="127.9.0.7:4711";proto=https;by=10.0.0.1')).toBe(
      "127.9.0.7",
    );
    expect(through("2001:db8:1::5", undefined, 'By=_p;For="[2001:db8:2::7]:4711" , for=192.0.2.200')).toBe(
      "2001:db8:2::7",
    );
    expect(through("::ffff:10.0.0.1", "::ffff:127.9.0.7")).toBe("127.9.0.7");
  });

  test("is the proxy's own when it tells none or hides it", () => {
    expect(through("10.0.0.1")).toBe("10.0.0.1");
    expect(through("10.0.0.1", " , 10.0.0.2")).toBe("10.0.0.1");
    expect(through("10.0.0.1", "6.6.6.6, unknown")).toBe("10.0.0.1");
    expect(through("10.0.0.1", undefined, "for=6.6.6.6, for=_hidden")).toBe("10.0.0.1");
  });

  test("is nobody's when the two fields differ: a proxy that writes one passes the client's other", () => {
    expect(through("10.0.0.1", "127.9.0.7", "for=6.6.6.6")).toBe(AMBIGUOUS);
    expect(through("10.0.0.1", "127.9.0.7", "for=127.9.0.7")).toBe("127.9.0.7");
  });

  test("is not read out of a field that a client has left open", () => {
    expect(through("10.0.0.1", undefined, 'for="6.6.6.6, for=127.9.0.7')).toBe(AMBIGUOUS);
    expect(through("10.0.0.1", undefined, 'by="a\\", for=127.9.0.7')).toBe(AMBIGUOUS);
  });
});

test.each(["10.0.0.0/33", "10.0.0", "proxy.example", "::1/129", "10.0.0.0/8/8", ""])(
  "%s is no trusted proxy",
  (range) => {
    expect(() => new TrustedProxies([range])).toThrow("an address or a network expected");
  },
);
