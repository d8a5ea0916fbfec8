/**
 * Enforces `require_auth` and `channel_binding=require`. node-postgres accepts whichever method the server chooses, so a server
 * in the middle could ask for the password or skip authentication.
 */
import type pg from "pg";
import { channelBindingOf, parametersOf, TlsSettingError } from "./tls.ts";

type Handler = (message: { readonly mechanisms?: readonly string[] }) => void;
type Step = "AuthCleartextPassword" | "AuthMD5Password" | "AuthSASL" | "AuthSASLFinal" | "ReadyForQuery";
/** `saslSession` becomes null once the server's signature has been verified. */
type Internals = Record<`_handle${Step}`, Handler> & { readonly saslSession?: object | null };

/** libpq's names. node-postgres cannot use `gss`, `sspi` and `oauth`. */
const METHODS = ["password", "md5", "gss", "sspi", "scram-sha-256", "oauth", "none"];
const SCRAM = "scram-sha-256";
const BOUND_SCRAM = "SCRAM-SHA-256-PLUS";

/** @throws TlsSettingError */
function allowedMethods(requirement: string): string[] {
  if (requirement === "") return METHODS;
  const isNegated = requirement.startsWith("!");
  const named = requirement.split(",");
  const spellings = METHODS.map((method) => (isNegated ? `!${method}` : method));
  if (named.some((name) => !spellings.includes(name)))
    throw new TlsSettingError(`require_auth must list some of ${METHODS.join(", ")}, all with or all without a "!"`);
  return METHODS.filter((method) => (isNegated ? !named.includes(`!${method}`) : named.includes(method)));
}

/**
 * To be called before the client connects. The connection fails before a password is sent in a way that the URL forbids.
 * @throws TlsSettingError
 */
export function requireAuthentication(client: pg.Client, url: string): void {
  const requirement = parametersOf(url).get("require_auth") ?? "";
  const needsBinding = channelBindingOf(url) === "require";
  if (requirement === "" && !needsBinding) return;
  const allowed = allowedMethods(requirement);
  const internals = client as unknown as Internals;
  let method = "none";
  let isVerified = false;
  const unbound = `channel_binding=require, but the server did not authenticate with ${BOUND_SCRAM}`;
  const problemWith = (used: string, isBound = false): string | undefined => {
    method = used;
    if (needsBinding && !isBound) return unbound;
    return allowed.includes(used) ? undefined : `require_auth=${requirement}, but the server's method is ${used}`;
  };
  const guard = (step: Step, problemOf: (message: Parameters<Handler>[0]) => string | undefined): void => {
    const handle = internals[`_handle${step}`].bind(client);
    internals[`_handle${step}`] = (message) => {
      const problem = problemOf(message);
      if (problem === undefined) {
        handle(message);
        if (step === "AuthSASLFinal") isVerified = internals.saslSession === null;
        return;
      }
      client.connection.emit("error", new TlsSettingError(problem));
      client.connection.stream.destroy();
    };
  };
  guard("AuthCleartextPassword", () => problemWith("password"));
  guard("AuthMD5Password", () => problemWith("md5"));
  guard("AuthSASL", ({ mechanisms = [] }) => problemWith(SCRAM, mechanisms.includes(BOUND_SCRAM)));
  guard("AuthSASLFinal", () =>
    method === SCRAM ? undefined : "the server ended an authentication that it never began",
  );
  guard("ReadyForQuery", () => {
    if (method !== SCRAM) return problemWith(method);
    return isVerified ? undefined : "the server did not prove that it knows the password";
  });
}
