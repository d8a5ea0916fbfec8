import { generateKeyPairSync } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { useScratch } from "../adapters/testing/scratch.test-support.ts";
import { SecretBlanker, secretsIn } from "./secrets.ts";

const folder = useScratch();

async function blankedText(pieces: readonly Buffer[], secrets: readonly Buffer[]): Promise<Buffer> {
  const done: Buffer[] = [];
  for await (const piece of new SecretBlanker(secrets).blanked(pieces.map((each) => Buffer.from(each))))
    done.push(Buffer.from(piece));
  return Buffer.concat(done);
}

it("removes every secret and changes nothing else, wherever the pieces are split", async () => {
  const secret = fc.uint8Array({ minLength: 16, maxLength: 64 }).map((bytes) => Buffer.from(bytes));
  const other = fc.uint8Array({ maxLength: 80 }).map((bytes) => Buffer.from(bytes));
  await fc.assert(
    fc.property(
      fc.array(secret, { minLength: 1, maxLength: 4 }),
      fc.array(other, { minLength: 1, maxLength: 6 }),
      fc.array(fc.nat(600), { maxLength: 6 }),
      async (secrets, others, cuts) => {
        const parts = others.flatMap((bytes, at) => [bytes, secrets[at % secrets.length] as Buffer]);
        const whole = Buffer.concat(parts);
        const places = [0, ...cuts.filter((cut) => cut < whole.length).sort((one, two) => one - two), whole.length];
        const pieces = places.slice(1).map((end, at) => whole.subarray(places[at], end));
        const result = await blankedText(pieces, secrets);
        expect(result.length).toBe(whole.length);
        let at = 0;
        for (const [index, part] of parts.entries()) {
          const shown = result.subarray(at, at + part.length);
          if (index % 2 === 1) expect(shown.every((byte) => byte === 0)).toBe(true);
          else for (const [place, byte] of shown.entries()) expect([0, part[place]]).toContain(byte);
          at += part.length;
        }
      },
    ),
    { numRuns: 50, seed: 7 },
  );
});

it("finds private keys as text and as numbers, and secrets as words, but not certificates or short words", async () => {
  const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  const pem = privateKey.export({ type: "pkcs8", format: "pem" }).toString();
  const number = Buffer.from(privateKey.export({ format: "jwk" }).d as string, "base64url");
  writeFileSync(join(folder.path, "private-key.pem"), pem);
  writeFileSync(join(folder.path, "token"), "a-token-of-the-administrator\n");
  writeFileSync(join(folder.path, "certificate.pem"), "-----BEGIN CERTIFICATE-----\nMIIBszCCAVmgAwIBAgIU\n");
  writeFileSync(join(folder.path, "port"), "7400");
  const secrets = secretsIn([folder.path, join(folder.path, "none")]);
  const text = Buffer.concat([
    Buffer.from(`${pem} a-token-of-the-administrator MIIBszCCAVmgAwIBAgIU 7400 `),
    number,
    Buffer.from(number).reverse(),
  ]);
  const shown = (await blankedText([text], secrets)).toString("latin1").replaceAll("\0", "");
  expect(shown).toBe("-----BEGIN PRIVATE KEY-----\n\n\n\n-----END PRIVATE KEY-----\n  MIIBszCCAVmgAwIBAgIU 7400 ");
});
