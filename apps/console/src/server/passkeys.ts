/**
 * Passkeys: a login method in their own right, and a second factor, so that the password of a user who has one is not
 * enough alone. A browser offers a passkey only at the address where it was created, so that address comes from the
 * configuration and never from a request.
 */
import { type PasskeyOptions, passkey } from "@better-auth/passkey";
import type { BetterAuthPlugin } from "better-auth";
import { APIError, createAuthMiddleware, getSessionFromCtx } from "better-auth/api";

type Context = Parameters<Parameters<typeof createAuthMiddleware>[0]>[0];
interface StoredPasskey {
  readonly id: string;
  readonly userId: string;
}

/** How long after re-entering the password a user may add or remove passkeys; an open browser alone is not enough. */
const CONFIRMED_MS = 5 * 60_000;
const asksForPassword = new Set([
  "/passkey/generate-register-options",
  "/passkey/verify-registration",
  "/passkey/delete-passkey",
]);
const changesFactors = new Set(["/passkey/verify-registration", "/passkey/delete-passkey", "/two-factor/disable"]);

/** @param address where people are who use these */
function passkeysAt(address: URL): PasskeyOptions {
  return {
    rpID: address.hostname,
    rpName: "Redoubt",
    origin: address.origin,
    authenticatorSelection: { residentKey: "required", userVerification: "preferred" },
    authentication: {
      // Without a PIN or biometrics a passkey proves only possession, which suffices only as a second factor.
      async afterVerification({ ctx, verification, clientData }) {
        if (verification.authenticationInfo.userVerified) return;
        const passkey = await storedPasskey(ctx as unknown as Context, clientData.id);
        if (passkey === null || passkey.userId !== (await halfWay(ctx as unknown as Context)))
          throw new APIError("UNAUTHORIZED", { code: "PASSWORD_FIRST", message: "This key asks for no PIN." });
      },
    },
  };
}

/** The user who has entered the correct password but no second factor yet. */
export async function halfWay({ context, getSignedCookie }: Context): Promise<string | undefined> {
  const { createAuthCookie, secret, internalAdapter } = context;
  const token = await getSignedCookie(createAuthCookie("two_factor").name, secret);
  return token ? (await internalAdapter.findVerificationValue(token))?.value : undefined;
}

export const storedPasskey = ({ context }: Context, credentialID: unknown): Promise<StoredPasskey | null> =>
  context.adapter.findOne<StoredPasskey>({
    model: "passkey",
    where: [{ field: "credentialID", value: String(credentialID) }],
  });

/** Both plugins. They must follow the authenticator app's plugin, which they extend. */
export const passkeys = (address: URL) => [passkey(passkeysAt(address)), passkeyRules(address)] as const;

function passkeyRules(address: URL) {
  const confirmedAt = new Map<string, number>();
  const isConfirmed = (sessionId: string) => Date.now() - (confirmedAt.get(sessionId) ?? 0) < CONFIRMED_MS;
  const before = createAuthMiddleware(async (context) => {
    const session = await getSessionFromCtx(context);
    if (session !== null && !isConfirmed(session.session.id))
      throw new APIError("FORBIDDEN", { code: "INVALID_PASSWORD", message: "Type your password again." });
  });
  const confirm = createAuthMiddleware(async (context) => {
    const session = await getSessionFromCtx(context);
    if (context.context.returned instanceof APIError || session === null) return;
    for (const sessionId of confirmedAt.keys()) if (!isConfirmed(sessionId)) confirmedAt.delete(sessionId);
    confirmedAt.set(session.session.id, Date.now());
  });
  const settle = createAuthMiddleware(async (context) => {
    const { returned, newSession } = context.context;
    const person = (newSession ?? (await getSessionFromCtx(context)))?.user;
    if (returned instanceof APIError || person === undefined) return;
    if (context.path === "/passkey/verify-registration")
      await update(context, context.body.response.id, { address: address.origin });
    await settleSecondFactor(context, person.id);
  });
  const used = createAuthMiddleware(async (context) => {
    if (!(context.context.returned instanceof APIError))
      await update(context, context.body.response.id, { lastUsedAt: new Date() });
  });
  return {
    id: "passkey-rules",
    schema: {
      passkey: {
        fields: { address: { type: "string", required: false }, lastUsedAt: { type: "date", required: false } },
      },
    },
    hooks: {
      before: [{ matcher: ({ path }) => asksForPassword.has(path ?? ""), handler: before }],
      after: [
        { matcher: ({ path }) => path === "/verify-password", handler: confirm },
        { matcher: ({ path }) => changesFactors.has(path ?? ""), handler: settle },
        { matcher: ({ path }) => path === "/passkey/verify-authentication", handler: used },
      ],
    },
  } satisfies BetterAuthPlugin;
}

const update = ({ context }: Context, credentialID: string, change: object) =>
  context.adapter.update({ model: "passkey", where: [{ field: "credentialID", value: credentialID }], update: change });

/** Updates whether a second factor is required: it is while the user has a passkey or an authenticator app. */
async function settleSecondFactor({ context }: Context, userId: string): Promise<void> {
  const { adapter, internalAdapter } = context;
  const where = [{ field: "userId", value: userId }];
  const passkeys = await adapter.count({ model: "passkey", where });
  const apps = await adapter.count({ model: "twoFactor", where: [...where, { field: "verified", value: true }] });
  await internalAdapter.updateUser(userId, { twoFactorEnabled: passkeys + apps > 0 });
}
