/**
 * Enforces `channel_binding=require`. node-postgres uses SCRAM-SHA-256-PLUS if the server offers it, but also accepts every other
 * method, so a server in the middle could ask for the password or skip authentication.
 */
import type pg from "pg";
import { TlsSettingError } from "./tls.ts";

type Handler = (message: { readonly mechanisms?: readonly string[] }) => void;
type Step = "AuthCleartextPassword" | "AuthMD5Password" | "AuthSASL" | "AuthSASLFinal" | "ReadyForQuery";
/** `saslSession` becomes null once the server's signature has been verified. */
type Internals = Record<`_handle${Step}`, Handler> & { readonly saslSession?: object | null };

/** To be called before the client connects. The connection fails before a password is sent in any other way. */
export function requireChannelBinding(client: pg.Client): void {
  const internals = client as unknown as Internals;
  let isOffered = false;
  let isVerified = false;
  const guard = (step: Step, isAllowed: (message: Parameters<Handler>[0]) => boolean): void => {
    const handle = internals[`_handle${step}`].bind(client);
    internals[`_handle${step}`] = (message) => {
      if (isAllowed(message)) {
        handle(message);
        if (step === "AuthSASLFinal") isVerified = internals.saslSession === null;
        return;
      }
      const problem = "channel_binding=require, but the server did not authenticate with SCRAM-SHA-256-PLUS";
      client.connection.emit("error", new TlsSettingError(problem));
      client.connection.stream.destroy();
    };
  };
  guard("AuthCleartextPassword", () => false);
  guard("AuthMD5Password", () => false);
  guard("AuthSASL", ({ mechanisms = [] }) => {
    isOffered = mechanisms.includes("SCRAM-SHA-256-PLUS");
    return isOffered;
  });
  guard("AuthSASLFinal", () => isOffered);
  guard("ReadyForQuery", () => isVerified);
}
