import { appendFileSync, copyFileSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { writeCertificate } from "../../traffic-regulator/http/certificate.test-support.ts";
import { readCertificate, readCertificateOrLastGood, watchCertificate } from "./certificate-files.ts";

const DAY_MS = 86_400_000;

test("a chain that TLS would reject is refused", async () => {
  const files = await writeCertificate("a");
  appendFileSync(files.certificate, "\n-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n");
  expect(() => readCertificate(files)).toThrow("an intact chain");
});

test("a renewed certificate that is not valid yet is used once it is", async () => {
  const files = await writeCertificate("old");
  const events: string[] = [];
  const listeners = {
    onRenewed: ({ names }: { names: readonly string[] }) => void events.push(names.join()),
    onUnusable: (reason: string) => void events.push(reason),
  };
  onTestFinished(watchCertificate(files, listeners, 20));
  const endsAt = Date.now() + DAY_MS + 2_500;
  await writeCertificate("new", { folder: dirname(files.key), endsAt, lifetimeMs: DAY_MS });
  await expect.poll(() => events, { timeout: 10_000 }).toEqual([expect.stringContaining("not valid before"), "new"]);
});

test("a server that starts with broken files uses the last good pair", async () => {
  const written = await writeCertificate("good");
  const files = { ...written, lastGood: join(dirname(written.key), "kept") };
  const good = readCertificateOrLastGood(files);
  expect(statSync(files.lastGood).mode & 0o777).toBe(0o600);
  copyFileSync((await writeCertificate("other")).key, files.key);
  expect(readCertificateOrLastGood(files)).toEqual(good);
  expect(() => readCertificateOrLastGood(written)).toThrow("the key of");
});
