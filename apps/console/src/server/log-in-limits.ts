/** How long a session lasts, how often a password may be guessed, and that an authenticator's code works once. */
import type { BetterAuthPlugin } from "better-auth";
import { APIError, createAuthMiddleware, getSessionFromCtx } from "better-auth/api";
import { FailureGuard } from "./failure-guard";
import { halfWay } from "./passkeys";

const SESSION_MS = 12 * 3_600_000;
/** A code is accepted in its own 30 seconds, and in those before and after. */
const CODE_VALID_MS = 90_000;
/** better-auth's own rate limit sets it too. */
const WAIT_HEADER = "x-retry-after";

export const sessionOptions = { expiresIn: SESSION_MS / 1_000, disableSessionRefresh: true };

/** These replace the caller's session without a login. */
const replacesSession = (path = ""): boolean => path === "/change-password" || path.startsWith("/two-factor/");

const withFixedSessions: NonNullable<BetterAuthPlugin["init"]> = () => ({
  options: {
    databaseHooks: {
      session: {
        create: {
          async before(_, call) {
            const former = replacesSession(call?.path) ? call?.context.session?.session : undefined;
            return { data: { expiresAt: former?.expiresAt ?? new Date(Date.now() + SESSION_MS) } };
          },
        },
      },
    },
  },
});

/** Per e-mail address, whether or not the account exists. */
const signInGuard = new FailureGuard({ failuresMax: 10, windowMs: 5 * 60_000, namesMax: 10_000 });

const nameIn = (body: { email?: unknown } | undefined): string =>
  String(body?.email).trim().toLowerCase().slice(0, 254);
const secondsText = (ms: number): string => String(Math.ceil(ms / 1_000));

const beforePassword = createAuthMiddleware(async ({ body }) => {
  const waitMs = signInGuard.waitMs(nameIn(body), Date.now());
  if (waitMs > 0)
    throw new APIError(
      "TOO_MANY_REQUESTS",
      { message: "Too many attempts for this address." },
      { [WAIT_HEADER]: secondsText(waitMs) },
    );
});

const afterPassword = createAuthMiddleware(async ({ body, context }) => {
  if (context.returned instanceof APIError) signInGuard.failed(nameIn(body), Date.now());
  else signInGuard.succeeded(nameIn(body));
});

/** A code that was sent before is checked as an empty one, so it is refused, counted and audited like any wrong code. */
const beforeCode = createAuthMiddleware(async (call) => {
  const userId = (await getSessionFromCtx(call))?.user.id ?? (await halfWay(call));
  if (userId === undefined) return;
  const { internalAdapter: store } = call.context;
  const identifier = `used-code:${userId}:${call.body?.code}`;
  const expiresAt = new Date(Date.now() + CODE_VALID_MS);
  const isFirst =
    !(await store.findVerificationValue(identifier)) &&
    (await store.reserveVerificationValue({ identifier, value: "", expiresAt }));
  return isFirst ? undefined : { context: { body: { code: "" } } };
});

const afterCode = createAuthMiddleware(async (call) => {
  const { returned, adapter } = call.context;
  if (!(returned instanceof APIError) || returned.body?.code !== "ACCOUNT_TEMPORARILY_LOCKED") return;
  const where = [{ field: "userId", value: (await halfWay(call)) ?? "" }];
  const factor = await adapter.findOne<{ lockedUntil: Date | null }>({ model: "twoFactor", where });
  if (factor?.lockedUntil) call.setHeader(WAIT_HEADER, secondsText(factor.lockedUntil.getTime() - Date.now()));
});

export const logInLimits = {
  id: "log-in-limits",
  init: withFixedSessions,
  hooks: {
    before: [
      { matcher: ({ path }) => path === "/sign-in/email", handler: beforePassword },
      { matcher: ({ path }) => path === "/two-factor/verify-totp", handler: beforeCode },
    ],
    after: [
      { matcher: ({ path }) => path === "/sign-in/email", handler: afterPassword },
      { matcher: ({ path }) => path?.startsWith("/two-factor/verify-") === true, handler: afterCode },
    ],
  },
} satisfies BetterAuthPlugin;

/** Copies the time to wait into a refusal's body, which is all that a page gets from better-auth's client. */
export async function withWait(response: Response): Promise<Response> {
  const retryAfterSeconds = Number(response.headers.get(WAIT_HEADER));
  if (response.status !== 429 || !(retryAfterSeconds > 0)) return response;
  return Response.json({ ...(await response.json()), retryAfterSeconds }, response);
}
