/** The keys and types that `users` and `account` may have in a contract's definition. */
import { z } from "zod";

const YEAR_SECONDS = 366 * 24 * 3600;

export const USERS_SHAPE = z.strictObject({
  scheme: z
    .string()
    .regex(/^[A-Za-z][A-Za-z0-9-]{0,31}$/, 'one word such as "Token"')
    .optional(),
  tokenLifetimeSeconds: z.int().min(60, "at least 60").max(YEAR_SECONDS, `at most ${YEAR_SECONDS}`).optional(),
});

export const ACCOUNT_SHAPE = z.strictObject({
  action: z.enum(["register", "login", "update", "session", "delete"]),
  user: z.string().optional(),
  password: z.string().optional(),
  token: z.string().optional(),
  refusal: z.string().optional(),
});
