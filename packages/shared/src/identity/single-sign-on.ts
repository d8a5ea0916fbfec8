/** The identity provider by which people log in, as the manager keeps it and the console uses it. */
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
  /** Addresses count as verified of which the provider does not say whether they are. */
  trustsAddresses: z.boolean().optional(),
  /** What the provider tells of a person and decides the role of who was not invited; without it nobody else comes in. */
  claim: word(100).optional(),
  /** Role by value of the claim. */
  roles: z.record(z.string().max(300), z.enum(roles, `expected one of ${roles.join(", ")}`)).optional(),
});

interface Mapping {
  readonly claim?: string | undefined;
  readonly roles?: Readonly<Record<string, unknown>> | undefined;
}

const isWhole = ({ claim, roles: given }: Mapping) => (claim === undefined) === (Object.keys(given ?? {}).length === 0);
const wholeMapping = {
  path: ["roles"],
  message: "set both a claim and a role for at least one of its values, or neither",
};

export const singleSignOnSchema = provider.refine(isWhole, wholeMapping);
/** As somebody sets it up again: the secret may be the one before. */
export const newSingleSignOnSchema = provider.partial({ secret: true }).refine(isWhole, wholeMapping);

export type SingleSignOnSettings = z.infer<typeof singleSignOnSchema>;

/** Where the provider sends people back to, below the console's address. */
export const SINGLE_SIGN_ON_CALLBACK = "/api/auth/single-sign-on/callback";
/** In the data folder's secrets. */
export const SINGLE_SIGN_ON_FILE = "single-sign-on.json";
