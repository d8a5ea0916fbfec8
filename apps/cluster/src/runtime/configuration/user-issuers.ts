/** The OpenID Connect issuers whose tokens sign end users in: `--user-issuer ISSUER=AUDIENCE`. */
import { isIP } from "node:net";
import { z } from "zod";

const ISSUERS_MAX = 16;

export const userIssuersSchema = z.array(z.object({ issuer: z.string(), audience: z.string() }));
export type UserIssuer = z.infer<typeof userIssuersSchema>[number];

/** HTTPS, or HTTP within this machine. */
export function isSecureUrl(text: string): boolean {
  if (!URL.canParse(text)) return false;
  const { protocol, hostname } = new URL(text);
  const isLocal = ["localhost", "[::1]"].includes(hostname) || (isIP(hostname) === 4 && hostname.startsWith("127."));
  return protocol === "https:" || (protocol === "http:" && isLocal);
}

/** Throws an error that names the cause. */
export function parseUserIssuers(flags: readonly string[]): UserIssuer[] {
  if (flags.length > ISSUERS_MAX) throw new Error(`at most ${ISSUERS_MAX} issuers expected`);
  return flags.map((flag) => {
    const [, issuer = "", audience = ""] = /^([^=]+)=(.+)$/.exec(flag) ?? [];
    if (audience === "") throw new Error("ISSUER=AUDIENCE expected, such as https://login.example.com=my-api");
    if (!isSecureUrl(issuer) || /[?#@]/.test(issuer))
      throw new Error("the issuer must be an https URL without credentials, query or fragment");
    return { issuer, audience };
  });
}
