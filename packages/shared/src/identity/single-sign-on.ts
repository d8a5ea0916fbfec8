/** Single sign-on provider settings, stored by the manager and used by the console. */
import { z } from "zod";
import { roles } from "./roles.ts";

const LOOPBACK = /^(localhost|127\.\d+\.\d+\.\d+|\[::1\])$/;
const word = (lengthMax: number) =>
  z.string().trim().min(1, "must not be empty").max(lengthMax, `expected at most ${lengthMax} characters`);

const provider = z.strictObject({
  issuer: z
    .url({ protocol: /^https?$/, error: "expected a URL that starts with https://" })
    .max(500)
    .refine((url) => url.startsWith("https:") || LOOPBACK.test(new URL(url).hostname), "expected https://"),
  clientId: word(300),
  secret: word(2_000),
  /** Treats an email address as verified when the provider does not state whether it is. */
  trustsAddresses: z.boolean().optional(),
  /** The claim that determines the role of an uninvited user. Without it, only invited users can log in. */
  claim: word(100).optional(),
  /** Requested besides `openid`, `email` and `profile`. The characters are those of RFC 6749, 3.3. */
  scopes: z
    .array(word(200).regex(/^[\x21\x23-\x5b\x5d-\x7e]+$/, "expected one scope, without spaces or quotes"))
    .max(20, "expected at most 20 scopes")
    .optional(),
  /** Role by value of the claim. */
  roles: z.record(z.string().max(300), z.enum(roles, `expected one of ${roles.join(", ")}`)).optional(),
});

interface Mapping {
  readonly claim?: string | undefined;
  readonly roles?: Readonly<Record<string, unknown>> | undefined;
}

const isWhole = ({ claim, roles: given }: Mapping) => (claim === undefined) === (Object.keys(given ?? {}).length === 0);
const fullMapping = {
  path: ["roles"],
  message: "set both a claim and a role for at least one of its values, or neither",
};

export const singleSignOnSchema = provider.refine(isWhole, fullMapping);
/** Settings as submitted. The secret may be omitted to keep the current one. */
export const newSingleSignOnSchema = provider.partial({ secret: true }).refine(isWhole, fullMapping);

export type SingleSignOnSettings = z.infer<typeof singleSignOnSchema>;

/** The redirect path, relative to the console's address. */
export const SINGLE_SIGN_ON_CALLBACK = "/api/auth/single-sign-on/callback";
/** File name in the data folder's secrets directory. */
export const SINGLE_SIGN_ON_FILE = "single-sign-on.json";

/**
 * The `banReason` of a console user who is not disabled, but whose access a restore has revoked. Single sign-on refuses such a
 * user until an administrator enables them or issues a password link. Unlike a disabled user, they still get their alerts.
 */
export const REVOKED_BY_RESTORE = "revoked by a restore";
