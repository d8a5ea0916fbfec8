import { betterAuth } from "better-auth";
import { memoryAdapter } from "better-auth/adapters/memory";
import { expect, test } from "vitest";
import { fromClient, hostOf } from "./forwarded.ts";
import { logInAudit } from "./log-in-audit.ts";

const PROXIES = ["10.0.0.0/8", "fd00::1"];

/** The address that the log-in service gets, or the status of the refusal. */
function clientOf(headers: Record<string, string>): string | number | null {
  const result = fromClient(new Request("http://localhost/", { headers }), PROXIES);
  return result instanceof Response ? result.status : result.headers.get("x-forwarded-for");
}

test.each([
  ["::ffff:203.0.113.7:51234", "203.0.113.7"],
  ["::ffff:cb00:7107, [::ffff:10.1.2.3]:80", "203.0.113.7"],
  ["[FE80::7%25eth0]:4711", "fe80::7"],
  ["203.0.113.7, client.example", 400],
  ["203.0.113.7", "203.0.113.7"],
  ["203.0.113.7, 127.0.0.1", "203.0.113.7"],
  ["203.0.113.7:4711, 10.1.2.3, ::ffff:127.0.0.1", "203.0.113.7"],
  ["[2001:db8::7]:4711, fd00::1", "2001:db8::7"],
  ["198.51.100.1, 203.0.113.7, 10.1.2.3", "203.0.113.7"],
  ["203.0.113.7, 192.168.0.1", "192.168.0.1"],
  ["10.9.9.9, 10.1.2.3", "10.9.9.9"],
  ["203.0.113.7, unknown, 10.1.2.3", "10.1.2.3"],
  ["", "127.0.0.1"],
])("X-Forwarded-For: %s comes from %s", (chain, client) => {
  expect(clientOf({ "x-forwarded-for": chain })).toBe(client);
});

test("Forwarded names the client too, and must not contradict X-Forwarded-For", () => {
  const forwarded = 'for="[2001:db8::7]:4711";proto=https';
  expect(clientOf({ forwarded, "x-forwarded-for": "::ffff:127.0.0.1" })).toBe("2001:db8::7");
  expect(clientOf({ forwarded, "x-forwarded-for": "2001:DB8::7" })).toBe("2001:db8::7");
  expect(clientOf({ forwarded, "x-forwarded-for": "203.0.113.7" })).toBe(400);
});

test("the host is the one that the outermost proxy saw", () => {
  expect(hostOf(new Headers({ "x-forwarded-host": "console.example.org, inner:8080" }))).toBe("console.example.org");
});

test("behind two proxies each person has their own rate limit, and the audit log has their address", async () => {
  const addresses: string[] = [];
  const record = async ({ address }: { address: string }) => void addresses.push(address);
  const origin = "http://localhost:7401";
  const auth = betterAuth({
    baseURL: origin,
    secret: "a secret of this test, long enough",
    database: memoryAdapter({ user: [], session: [], account: [], verification: [] }),
    emailAndPassword: { enabled: true },
    rateLimit: { enabled: true, customRules: { "/sign-in/email": { window: 60, max: 1 } } },
    logger: { disabled: true },
    plugins: [logInAudit({ add: record, refuse: record })],
  });
  async function logIn(chain: string): Promise<number> {
    const headers = { origin, "content-type": "application/json", "x-forwarded-for": chain };
    const body = JSON.stringify({ email: "ada@example.org", password: "wrong" });
    const request = new Request(`${origin}/api/auth/sign-in/email`, { method: "POST", headers, body });
    return (await auth.handler(fromClient(request, PROXIES) as Request)).status;
  }
  expect(await logIn("203.0.113.7, 10.0.0.1")).toBe(401);
  expect(await logIn("198.51.100.1, 203.0.113.7, 10.0.0.1"), "with a made-up first hop").toBe(429);
  expect(await logIn("203.0.113.8, 10.0.0.1")).toBe(401);
  expect(addresses).toEqual(["203.0.113.7", "203.0.113.8"]);
});
