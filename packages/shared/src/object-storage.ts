/** Addresses and credentials of S3-compatible storage, as the command line and the cluster both check them. */
import { z } from "zod";

/** Characters in an `s3://` URL. @limit Backups */
const S3_URL_CHARACTERS_MAX = 900;
/** Characters in an S3 access key, secret or endpoint. @limit Backups */
const S3_SETTING_CHARACTERS_MAX = 500;
/** Characters in an S3 session token. @limit Backups */
const S3_TOKEN_CHARACTERS_MAX = 8_192;

const S3_URL = /^s3:\/\/([a-z0-9][a-z0-9.-]{1,61}[a-z0-9])((?:\/[^/?#\p{Cc}]+)*)\/?$/u;

export const S3_URL_EXPECTED = `expected s3://BUCKET/PATH of at most ${S3_URL_CHARACTERS_MAX} characters, without credentials, a port, a query, or an empty, "." or ".." part`;

/** Also with one slash, which is what a mistyped or normalised URL has. */
export const isUrl = (text: string): boolean => /^[a-z][a-z0-9+.-]+:\//i.test(text);

/** The key has no slash at either end, and is empty for the bucket itself. */
export function parseS3Url(text: string): { readonly bucket: string; readonly key: string } | undefined {
  const [, bucket, path = ""] = (text.length <= S3_URL_CHARACTERS_MAX && S3_URL.exec(text)) || [];
  return bucket === undefined || /\/\.\.?(\/|$)/.test(path) ? undefined : { bucket, key: path.slice(1) };
}

/** Separates `?versionId=ID` from an object's URL. The ID is as the server lists it, without URL encoding. */
export function splitS3Version(text: string): { readonly url: string; readonly versionId: string | undefined } {
  const [, url = text, versionId] = /^(s3:\/\/[^/?]+\/[^?]+)\?versionId=([!-%'-~]{1,1024})$/.exec(text) ?? [];
  return { url, versionId };
}

export const withS3Version = (url: string, versionId: string | undefined): string =>
  versionId === undefined ? url : `${url}?versionId=${versionId}`;

const word = (charactersMax: number) =>
  z
    .string("expected a value")
    .max(charactersMax, `expected at most ${charactersMax} characters`)
    .regex(/^[!-~]+$/, "expected printable ASCII characters without spaces");

/** The audit log hides fields named `key` and `secret`. */
export const s3AccessSchema = z.object({
  key: word(S3_SETTING_CHARACTERS_MAX),
  secret: word(S3_SETTING_CHARACTERS_MAX),
  region: z.string().regex(/^[\w-]{1,64}$/, "expected a region such as eu-west-1"),
  /** Null: Amazon S3. */
  endpoint: word(S3_SETTING_CHARACTERS_MAX)
    .regex(
      /^https?:\/\/([\w.-]+|\[[\da-f:]+\])(:\d{1,5})?(\/[\w./-]*)?$/i,
      "expected http(s)://HOST[:PORT], without credentials",
    )
    .nullable(),
});

const temporaryAccessSchema = s3AccessSchema.extend({ sessionToken: word(S3_TOKEN_CHARACTERS_MAX).optional() });

export type S3Access = z.infer<typeof temporaryAccessSchema>;

/** The first variable that is set counts. */
const VARIABLES: Readonly<Record<keyof S3Access, readonly string[]>> = {
  key: ["AWS_ACCESS_KEY_ID"],
  secret: ["AWS_SECRET_ACCESS_KEY"],
  sessionToken: ["AWS_SESSION_TOKEN"],
  region: ["AWS_REGION", "AWS_DEFAULT_REGION"],
  endpoint: ["AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"],
};

export const S3_ACCESS_MISSING =
  "an s3:// URL needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, and AWS_ENDPOINT_URL unless the bucket is at Amazon (see docs/operate/buckets.md)";

/**
 * @returns undefined if neither credentials nor an endpoint are set
 * @throws Error that names the variables at fault, but not their values
 */
export function s3AccessFrom(variables: Readonly<Record<string, string | undefined>>): S3Access | undefined {
  const nameOf = (field: keyof S3Access): string =>
    VARIABLES[field].find((name) => variables[name]) ?? String(VARIABLES[field][0]);
  const read = (field: keyof S3Access): string | undefined => variables[nameOf(field)] || undefined;
  const [key, secret, endpoint, sessionToken] = [read("key"), read("secret"), read("endpoint"), read("sessionToken")];
  if ((key ?? secret ?? endpoint) === undefined) return undefined;
  if (key === undefined || secret === undefined) throw new Error(S3_ACCESS_MISSING);
  const { data, error } = temporaryAccessSchema.safeParse({
    key,
    secret,
    region: read("region") ?? "us-east-1",
    endpoint: endpoint?.replace(/\/$/, "") ?? null,
    ...(sessionToken && { sessionToken }),
  });
  if (data) return data;
  throw new Error(
    error.issues.map(({ path, message }) => `${nameOf(path[0] as keyof S3Access)}: ${message}`).join("; "),
  );
}
