/**
 * Stands between the HTTP layer and the regulator's core (ADR 0030). It authenticates end users, keeps secrets and tokens from
 * reaching the core, and keeps credentials from reaching clients.
 */
import { setTimeout as wait } from "node:timers/promises";
import { type ContractJson, isDisabled, operationOf } from "@redoubt/application/internal";
import { type AdmitRequest, normaliseAddress, problemResponse } from "@redoubt/protocol";
import { isAccountOperation, type PasswordLoad, SESSION_OPERATION } from "@redoubt/shared";
import type { UserIssuer } from "../../runtime/configuration/user-issuers.ts";
import type { LookUpRequest } from "../http/client-api.ts";
import type { Answer } from "../http/index.ts";
import type { PrimaryRegulator } from "../primary.ts";
import { Accounts, type Call } from "./accounts.ts";
import { type SplitAnswer, splitAnswer, withoutPartInBody } from "./answers.ts";
import { fingerprintOf, PASSWORD_COST } from "./passwords.ts";
import { invalidToken, Rejection, rateLimited, unavailable } from "./rejection.ts";
import { revokeTokens } from "./revoke-tokens.ts";
import { Sessions, type ValidTokens } from "./sessions.ts";
import { Tokens } from "./tokens.ts";
import type { UserKeys } from "./user-keys.ts";

/**
 * End-user requests in progress, including those whose clients have disconnected; more get 503 `not-ready`.
 * @limit Rate limits
 */
const OPEN_MAX = 8_192;
/** End-user requests in progress per address; more get 429 `rate-limited`. @limit Rate limits */
const OPEN_PER_ADDRESS_MAX = 2_048;
const AUTHORIZATION = /^(\S+)(?: +(.*))?$/;

export interface GateParts {
  /** The version that admits requests. */
  readonly current: () => { readonly contract: ContractJson; readonly version: string };
  /** Called whenever a key is needed, because a rotation replaces them. May throw. */
  readonly readKeys: () => UserKeys;
  readonly issuers: readonly UserIssuer[];
  /** It answers through {@link EndUserGate.onAnswer}. */
  readonly primary: () => Pick<PrimaryRegulator, "admit" | "lookUp"> | undefined;
  /** To the client. */
  readonly respond: (exchange: string, answer: Answer) => void;
  readonly logError: (fields: Readonly<Record<string, string>>, message: string) => void;
  readonly now?: () => number;
  readonly pause?: (ms: number) => Promise<void>;
  readonly passwordCost?: number;
}

type Sender = Pick<AdmitRequest, "exchange" | "address" | "authorization" | "credentialDigest">;
type Caller = { readonly signedIn: Call["signedIn"] } & Pick<AdmitRequest, "endUser">;

const ANONYMOUS: Caller = { signedIn: undefined, endUser: { id: null } };
const CLIENT: Caller = { signedIn: undefined };

export class EndUserGate {
  readonly #parts: GateParts;
  readonly #now: () => number;
  readonly #tokens: Tokens;
  readonly #sessions = new Sessions();
  readonly #accounts: Accounts;
  /** Keyed by the exchange id used with the core, which is never a client's. */
  readonly #waiting = new Map<string, (answer: Answer) => void>();
  readonly #openByAddress = new Map<string, number>();
  #open = 0;
  #last = 0;

  constructor(parts: GateParts) {
    const { issuers, logError, now = Date.now, pause = wait, passwordCost = PASSWORD_COST } = parts;
    const keys = (): UserKeys => this.#keys();
    this.#parts = parts;
    this.#now = now;
    this.#tokens = new Tokens({
      keys,
      issuers,
      now,
      onIssuerFailure: (issuer, reason) => logError({ issuer, reason }, "cannot fetch the keys of a user issuer"),
    });
    this.#accounts = new Accounts({
      keys,
      now,
      pause,
      passwordCost,
      tokens: this.#tokens,
      sessions: this.#sessions,
      submit: (request) => this.#submit(request),
      isDisabled: async (user, address) => (await this.#validTokens(user, address)).isDisabled === true,
      onOtherKey: () => logError({}, "a password was stored with another user key: restore secrets/user-key"),
    });
  }

  admit({ authorization, ...request }: AdmitRequest): void {
    const { contract, version } = this.#parts.current();
    const operation = operationOf(contract, request.operation);
    if (isAccountOperation(request.operation)) {
      this.#parts.respond(request.exchange, problemResponse("unknown-operation"));
      return;
    }
    if (request.clientId !== undefined || (!contract.users && !operation?.secrets)) {
      this.#parts.primary()?.admit(request);
      return;
    }
    void this.#handle(request, async () => {
      // An expired token must not prevent a login or reset, and a login's reply must have no owner who could look it up.
      const isAnonymous = operation?.account && operation.allow.includes("anonymous");
      const { signedIn, ...who } = isAnonymous ? ANONYMOUS : await this.#identify(request, authorization);
      const known: AdmitRequest = { ...request, ...who, sealedFor: version };
      if (operation) return this.#accounts.run({ request: known, contract, operation, signedIn });
      return (await this.#submit(known)).answer;
    });
  }

  lookUp({ authorization, ...request }: LookUpRequest): void {
    void this.#handle(request, async () => {
      const { signedIn: _, ...who } = await this.#identify(request, authorization);
      return withoutPartInBody(
        await this.#ask((exchange) => this.#parts.primary()?.lookUp({ ...request, ...who, exchange })),
      );
    });
  }

  /** Revokes all tokens of a user, on an administrator's command. */
  logOut(user: string): Promise<Answer> {
    const { contract, version: sealedFor } = this.#parts.current();
    const sender = { exchange: "", address: "internal", endUser: { id: user }, sealedFor };
    return revokeTokens(contract, (operation, inputText) => this.#submit({ ...sender, operation, inputText }))
      .catch(() => problemResponse("outcome-unknown"))
      .finally(() => this.#sessions.forget(user));
  }

  get passwordLoad(): PasswordLoad {
    return this.#accounts.queue.report();
  }

  /** Every answer of the core comes here. */
  onAnswer(exchange: string, answer: Answer): void {
    const resolve = this.#waiting.get(exchange);
    this.#waiting.delete(exchange);
    if (resolve) resolve(answer);
    else this.#parts.respond(exchange, answer);
  }

  async #handle(sender: Sender, work: () => Promise<Answer>): Promise<void> {
    const address = normaliseAddress(sender.address);
    this.#count(address, 1);
    try {
      if ((this.#openByAddress.get(address) ?? 0) > OPEN_PER_ADDRESS_MAX)
        throw rateLimited("This address has too many requests in progress.", 1000);
      if (this.#open > OPEN_MAX) throw unavailable("Too many requests are in progress.");
      this.#parts.respond(sender.exchange, await work());
    } catch (error) {
      // Only the kind of error is logged: its message might quote the input.
      if (!(error instanceof Rejection))
        this.#parts.logError({ error: error instanceof Error ? error.name : "" }, "an end user's request failed");
      this.#parts.respond(
        sender.exchange,
        error instanceof Rejection ? error.answer : problemResponse("outcome-unknown"),
      );
    } finally {
      this.#count(address, -1);
    }
  }

  #count(address: string, change: number): void {
    const open = (this.#openByAddress.get(address) ?? 0) + change;
    if (open > 0) this.#openByAddress.set(address, open);
    else this.#openByAddress.delete(address);
    this.#open += change;
  }

  async #identify({ address, credentialDigest }: Sender, authorization = ""): Promise<Caller> {
    const { users } = this.#parts.current().contract;
    if (!users) return CLIENT;
    const [, scheme = "bearer", token = ""] = AUTHORIZATION.exec(authorization) ?? [];
    if (!["bearer", users.scheme.toLowerCase()].includes(scheme.toLowerCase()))
      throw invalidToken(`The Authorization header must have the scheme ${users.scheme}.`);
    if (token === "") return ANONYMOUS;
    // Client keys have no dots.
    if (credentialDigest !== undefined && !token.includes(".")) return CLIENT;
    const identity = await this.#tokens.verify(token);
    const { user, fingerprint, tokenId = "" } = identity;
    // Also for users of an identity provider, whom any earlier version may have disabled.
    const valid = await this.#validTokens(user, address);
    if (valid.isDisabled) throw invalidToken("The account has been disabled.");
    if (fingerprint !== undefined && (valid.fingerprint !== fingerprint || valid.revoked?.includes(tokenId)))
      throw invalidToken("The token has been revoked. Log in again.");
    return { signedIn: { identity, token }, endUser: { id: user } };
  }

  #validTokens(user: string, address: string): Promise<ValidTokens> {
    return this.#sessions.of(user, this.#now(), () => this.#readValidTokens(user, address));
  }

  async #readValidTokens(id: string, address: string): Promise<ValidTokens> {
    const { contract, version: sealedFor } = this.#parts.current();
    if (!operationOf(contract, SESSION_OPERATION)) return { fingerprint: null };
    const request = {
      exchange: "",
      address,
      endUser: { id },
      operation: SESSION_OPERATION,
      inputText: "{}",
      sealedFor,
    };
    const { answer, account } = await this.#submit(request);
    if (answer.status === 429) throw new Rejection(answer);
    if (account?.user !== id) throw unavailable("The token cannot be checked at the moment.");
    const { verifier, revoked } = account;
    if (isDisabled(verifier)) return { fingerprint: null, isDisabled: true };
    return { fingerprint: verifier === null ? null : fingerprintOf(this.#keys(), verifier), revoked };
  }

  async #submit(request: AdmitRequest): Promise<SplitAnswer> {
    return splitAnswer(await this.#ask((exchange) => this.#parts.primary()?.admit({ ...request, exchange })));
  }

  /** The core answers every exchange, at the latest with 504. */
  #ask(send: (exchange: string) => void): Promise<Answer> {
    const exchange = `gate-${++this.#last}`;
    return new Promise((resolve) => {
      this.#waiting.set(exchange, resolve);
      send(exchange);
    });
  }

  #keys(): UserKeys {
    try {
      return this.#parts.readKeys();
    } catch (error) {
      this.#parts.logError({ reason: error instanceof Error ? error.message : "" }, "cannot read the user key");
      throw unavailable("The service cannot read its key for passwords and tokens.");
    }
  }
}
