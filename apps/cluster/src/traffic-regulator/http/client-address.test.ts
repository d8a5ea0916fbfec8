import { describe, expect, test } from "vitest";
import { clientAddress, peerAddress, TrustedProxies } from "./client-address.ts";

const PROXIES = new TrustedProxies(["10.0.0.0/24", "2001:db8:1::/48", "192.0.2.200"]);

function through(socket: string, forwardedFor?: string, forwarded?: string, proxies = PROXIES): string {
  const client = clientAddress(peerAddress(socket), { forwardedFor, forwarded }, proxies);
  return client.ok ? client.address : `refused: ${client.field}`;
}

describe("the client's address", () => {
  test("is the socket's, whatever the client claims", () => {
    expect(through("::ffff:127.9.0.7", "1.2.3.4", "for=1.2.3.4")).toBe("127.9.0.7");
    expect(through("10.0.0.1", "1.2.3.4", undefined, new TrustedProxies([]))).toBe("10.0.0.1");
  });

  test("is the one that a trusted proxy saw, not one that the client claimed", () => {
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

  test("is the proxy's own when it forwards none or obfuscates it", () => {
    expect(through("10.0.0.1")).toBe("10.0.0.1");
    expect(through("10.0.0.1", " , 10.0.0.2")).toBe("10.0.0.1");
    expect(through("10.0.0.1", "6.6.6.6, unknown")).toBe("10.0.0.1");
    expect(through("10.0.0.1", undefined, "for=6.6.6.6, for=_hidden")).toBe("10.0.0.1");
  });

  test.each(["::ffff:192.0.2.7:51234", "[::ffff:192.0.2.7]:51234", "::ffff:c000:207", "192.0.2.7:51234"])(
    "is the same host when a proxy writes %s",
    (hop) => {
      expect(through("10.0.0.1", `6.6.6.6, ${hop}, ::ffff:10.0.0.2:80`)).toBe("192.0.2.7");
      expect(through("10.0.0.1", undefined, `for="${hop}"`)).toBe("192.0.2.7");
      expect(through("10.0.0.1", hop, "for=192.0.2.7")).toBe("192.0.2.7");
    },
  );

  test.each(["client.example", "192.0.2", "192.000.002.007", "[2001:db8::7"])("%s is refused", (hop) => {
    expect(through("10.0.0.1", `6.6.6.6, ${hop}`)).toBe("refused: X-Forwarded-For");
    expect(through("10.0.0.1", undefined, `for="${hop}"`)).toBe("refused: Forwarded");
    expect(through("10.0.0.1", `${hop}, 192.0.2.7`), "what the client sent is not read").toBe("192.0.2.7");
  });

  test("is not the client's own claim when the proxy's element has no for", () => {
    expect(through("10.0.0.1", undefined, "for=6.6.6.6, proto=https")).toBe("10.0.0.1");
  });

  test("is taken from neither field when the two differ, since the client may have written one", () => {
    expect(through("10.0.0.1", "127.9.0.7", "for=6.6.6.6")).toBe("refused: Forwarded");
    expect(through("10.0.0.1", "127.9.0.7", "for=127.9.0.7")).toBe("127.9.0.7");
  });

  test("is not read from a field that a client has left unterminated", () => {
    expect(through("10.0.0.1", undefined, 'for="6.6.6.6, for=127.9.0.7')).toBe("refused: Forwarded");
    expect(through("10.0.0.1", undefined, 'by="a\\", for=127.9.0.7')).toBe("refused: Forwarded");
  });
});

test.each(["10.0.0.0/33", "10.0.0", "proxy.example", "::1/129", "10.0.0.0/8/8", ""])(
  "%s is no trusted proxy",
  (range) => {
    expect(() => new TrustedProxies([range])).toThrow("an address or a network expected");
  },
);
