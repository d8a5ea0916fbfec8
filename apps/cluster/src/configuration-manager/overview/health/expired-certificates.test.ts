import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { ExpiredCertificates } from "./expired-certificates.ts";

beforeEach(() => void vi.useFakeTimers({ toFake: ["performance"] }));
afterEach(() => void vi.useRealTimers());

test("expired certificates open one incident that names the cause, which closes when none is refused", () => {
  const reported: string[] = [];
  const ended = new ExpiredCertificates({
    report: async ({ title }) => void reported.push(title),
    close: async (_key, text) => void reported.push(text),
  });
  const violation = (reason: string) => ({ at: 1, peer: "unknown", reason });
  const refused = violation("handshake failed: the certificate is refused (CERT_HAS_EXPIRED)");
  const other = violation("malformed frame: truncated");
  expect(ended.take("state-replica-1", [refused, other])).toEqual([other]);
  vi.advanceTimersByTime(20_000);
  ended.poll();
  expect(ended.take("state-replica-2", [refused])).toEqual([]);
  vi.advanceTimersByTime(20_000);
  ended.poll();
  const TITLE = "Certificates have expired: a clock changed or the machine slept";
  expect(reported).toEqual([TITLE, TITLE]);
  vi.advanceTimersByTime(10_000);
  ended.poll();
  ended.poll();
  expect(reported).toEqual([TITLE, TITLE, "certificates are accepted again"]);
});
