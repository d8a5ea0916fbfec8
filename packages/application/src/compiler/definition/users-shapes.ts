/** The keys and types that `users` and `account` may have in a contract's definition. */
import { z } from "zod";

const YEAR_SECONDS = 366 * 24 * 3600;
/** Characters in the text of a mail with a code. @limit Contracts and queries */
const CODE_MAIL_LENGTH_MAX = 8_000;

export const USERS_SHAPE = z.strictObject({
  scheme: z
    .string()
    .regex(/^[A-Za-z][A-Za-z0-9-]{0,31}$/, 'one word such as "Token"')
    .optional(),
  tokenLifetimeSeconds: z.int().min(60, "at least 60").max(YEAR_SECONDS, `at most ${YEAR_SECONDS}`).optional(),
});

export const ACCOUNT_SHAPE = z.strictObject({
  action: z.enum([
    "register",
    "login",
    "update",
    "session",
    "delete",
    "disable",
    "enable",
    "logout",
    "logout-everywhere",
    "send-reset",
    "reset",
    "send-verification",
    "verify",
  ]),
  user: z.string().optional(),
  password: z.string().optional(),
  token: z.string().optional(),
  refusal: z.string().optional(),
  code: z.string().optional(),
  to: z.string().optional(),
  effect: z.string().optional(),
  subject: z.string().min(1, "at least 1 character").max(255, "at most 255 characters").optional(),
  text: z.string().max(CODE_MAIL_LENGTH_MAX, `at most ${CODE_MAIL_LENGTH_MAX} characters`).optional(),
});
