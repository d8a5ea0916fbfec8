/** The CLI's environment variables. No other file of the CLI reads `process.env`. */
import { fstatSync } from "node:fs";
import { isUrl, S3_ACCESS_MISSING, type S3Access, s3AccessFrom } from "@redoubt/shared";
import { z } from "zod";
import { CommandFailure } from "./failure.ts";

const schema = z.object({
  /** Data folder of the cluster; `--data` wins. */
  REDOUBT_DATA: z
    .string()
    .min(1)
    .refine((text) => !isUrl(text), "REDOUBT_DATA must be a local path, not a URL")
    .optional(),
  /** Used instead of the data folder's administration token. */
  REDOUBT_API_TOKEN: z
    .string()
    .regex(/^rat_[\w-]+$/, "REDOUBT_API_TOKEN must be a token from redoubt token add")
    .optional(),
  /** The defaults of `--url`, `--token-file` and `--ca-file`, which are checked where they are used. */
  REDOUBT_API_URL: z.string().optional(),
  REDOUBT_API_TOKEN_FILE: z.string().optional(),
  REDOUBT_CA_FILE: z.string().optional(),
  /** Secrets for `subscription add` and `channel`, which are checked where they are used. */
  REDOUBT_ALERT_ADDRESS: z.string().optional(),
  REDOUBT_MAIL_PASSWORD: z.string().optional(),
  REDOUBT_XMPP_PASSWORD: z.string().optional(),
  REDOUBT_SMS_HEADER: z.string().optional(),
  /** Of the first administrator; checked here, used by the launcher, which has the same environment. */
  REDOUBT_ADMIN_EMAIL: z.email("REDOUBT_ADMIN_EMAIL must be an e-mail address").optional(),
  REDOUBT_ADMIN_PASSWORD: z.string().min(12, "REDOUBT_ADMIN_PASSWORD must have at least 12 characters").optional(),
});

export interface CommandEnvironment {
  readonly data: string;
  readonly apiToken: string | undefined;
  readonly apiUrl: string | undefined;
  readonly apiTokenFile: string | undefined;
  readonly caFile: string | undefined;
}

export function readEnvironment(): CommandEnvironment {
  const parsed = schema.safeParse(process.env);
  if (!parsed.success) throw new CommandFailure(parsed.error.issues.map((issue) => issue.message).join("; "), 2);
  const { data: values } = parsed;
  return {
    data: values.REDOUBT_DATA ?? ".redoubt",
    apiToken: values.REDOUBT_API_TOKEN,
    apiUrl: values.REDOUBT_API_URL,
    apiTokenFile: values.REDOUBT_API_TOKEN_FILE,
    caFile: values.REDOUBT_CA_FILE,
  };
}

export type SecretVariable = Extract<
  keyof z.infer<typeof schema>,
  "REDOUBT_ALERT_ADDRESS" | "REDOUBT_MAIL_PASSWORD" | "REDOUBT_XMPP_PASSWORD" | "REDOUBT_SMS_HEADER"
>;

export const readSecretVariable = (name: SecretVariable): string | undefined => process.env[name];

/** The credentials that a backup schedule stores. */
export function readLastingS3Access(): S3Access {
  const access = s3AccessFrom(process.env);
  if (access === undefined) throw new CommandFailure(S3_ACCESS_MISSING);
  if (access.sessionToken !== undefined)
    throw new CommandFailure("AWS_SESSION_TOKEN: temporary credentials expire, so a schedule needs a permanent key");
  return access;
}

/** systemd names the device and inode of the journal's socket in JOURNAL_STREAM. */
export function isOutputJournal(): boolean {
  if (process.env.JOURNAL_STREAM === undefined) return false;
  const { dev, ino } = fstatSync(process.stdout.fd);
  return process.env.JOURNAL_STREAM === `${dev}:${ino}`;
}

/** Of the shell in which the user typed the command or the npm script. */
export const readShell = () => ({ path: process.env.PATH ?? "", folder: process.env.INIT_CWD ?? process.cwd() });

export const isAdminPasswordGiven = (): boolean => process.env.REDOUBT_ADMIN_PASSWORD !== undefined;

export interface LauncherVariables {
  readonly database?: Readonly<Record<string, string>>;
  readonly postgres?: string;
  readonly joinToken?: string;
  readonly allowUnseparated?: boolean;
}

/** For the launcher: URLs and tokens are secret, and the arguments of a process can be read by every user. */
export const environmentWith = ({
  database = {},
  postgres,
  joinToken,
  allowUnseparated,
}: LauncherVariables): NodeJS.ProcessEnv => ({
  ...process.env,
  ...(allowUnseparated && { REDOUBT_ALLOW_UNSEPARATED: "1" }),
  ...(joinToken === undefined ? {} : { REDOUBT_JOIN_TOKEN: joinToken }),
  ...(postgres === undefined ? {} : { REDOUBT_POSTGRES: postgres }),
  ...Object.fromEntries(
    Object.entries(database).map(([name, url]) => [
      `REDOUBT_DATABASE_URL_${name.toUpperCase().replaceAll("-", "_")}`,
      url,
    ]),
  ),
});
