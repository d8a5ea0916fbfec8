/** Seals the secrets of a request, submits it, and completes the account action of its operation. */
import { randomBytes } from "node:crypto";
import {
  type AccountContract,
  type CodeClaim,
  type ContractJson,
  INVALID_CODE,
  isStaffAction,
  type LogoutInput,
  OMITTED_PASSWORD,
  type OperationContract,
  passwordPathOf,
  purposeOf,
  readCode,
  readSentInput,
  replaceSecrets,
  takesCode,
  valueAtPath,
} from "@redoubt/application/internal";
import { type AdmitRequest, describeProblems, normaliseAddress, problemResponse } from "@redoubt/protocol";
import { canonicalJson, LIMITS, LOGOUT_OPERATION, REHASH_OPERATION } from "@redoubt/shared";
import type { Answer } from "../http/index.ts";
import { answerWithToken, refusalAnswer, type SplitAnswer } from "./answers.ts";
import { HashQueue } from "./hash-queue.ts";
import { Logins } from "./logins.ts";
import { CodeThrottle, PasswordRate } from "./password-limits.ts";
import { checkPassword, fingerprintOf, makeVerifier, SALT_BYTES, strongerVerifier } from "./passwords.ts";
import { Rejection } from "./rejection.ts";
import type { Sessions } from "./sessions.ts";
import type { Identity, Tokens } from "./tokens.ts";
import { codeSigner, keyedDigest, type UserKeys } from "./user-keys.ts";

export interface AccountParts {
  readonly keys: () => UserKeys;
  readonly tokens: Tokens;
  readonly sessions: Sessions;
  readonly now: () => number;
  readonly pause: (ms: number) => Promise<void>;
  readonly passwordCost: number;
  readonly submit: (request: AdmitRequest) => Promise<SplitAnswer>;
  readonly isDisabled: (user: string, address: string) => Promise<boolean>;
  readonly onOtherKey: () => void;
}

/** A request whose sender has been authenticated. Its input is still as the client sent it. */
export interface Call {
  readonly request: AdmitRequest;
  readonly contract: ContractJson;
  readonly operation: OperationContract;
  readonly signedIn: { readonly identity: Identity; readonly token: string } | undefined;
}

type Secrets = NonNullable<OperationContract["secrets"]>;
type Login = Extract<AccountContract, { action: "login" }>;

const LOCAL_PASSWORDS_ONLY = "The password of this user is managed by the identity provider.";
const LOCAL_TOKENS_ONLY = "The tokens of this user are managed by the identity provider.";
const ANONYMOUS_KEY_LENGTH_MIN = 16;
/** A request for a reset code is answered after a multiple of this time, which hides whether it stored a mail. */
const RESET_REPLY_STEP_MS = 500;

export class Accounts {
  readonly #parts: AccountParts;
  readonly queue = new HashQueue();
  readonly #logins = new Logins(this.queue, () => this.#parts.now());
  readonly #rate = new PasswordRate();
  readonly #codes = new CodeThrottle();

  constructor(parts: AccountParts) {
    this.#parts = parts;
  }

  async run(call: Call): Promise<Answer> {
    const { operation, signedIn } = call;
    const action = operation.account?.action;
    if (signedIn) this.#logins.succeeded(signedIn.identity.user, normaliseAddress(call.request.address));
    if (!action) this.queue.noteOtherWork();
    if (action === "send-reset") return this.#sendReset(call);
    if (signedIn && (action === "logout" || action === "logout-everywhere"))
      return this.#logOut(call, signedIn.identity, action === "logout-everywhere");
    const answer = await this.#run(call);
    if (action === "delete" && signedIn) this.#parts.sessions.forget(signedIn.identity.user);
    return answer;
  }

  async #sendReset(call: Call): Promise<Answer> {
    const startedAt = performance.now();
    const answer = await this.#run(call);
    await this.#parts.pause(RESET_REPLY_STEP_MS - ((performance.now() - startedAt) % RESET_REPLY_STEP_MS));
    return answer.status === 200 ? { ...answer, bodyText: "{}" } : answer;
  }

  /** The client gets the operation's reply only once the revocation is stored. */
  async #logOut(call: Call, { user, tokenId, expiresAt }: Identity, isEverywhere: boolean): Promise<Answer> {
    if (tokenId === undefined) return problemResponse("forbidden", { detail: LOCAL_TOKENS_ONLY });
    const answer = await this.#run(call);
    if (answer.status !== 200) return answer;
    const fingerprint = randomBytes(12).toString("base64url");
    const input: LogoutInput = isEverywhere ? { fingerprint } : { fingerprint, token: { id: tokenId, expiresAt } };
    const revoked = await this.#submitBuiltIn(call, user, LOGOUT_OPERATION, input);
    this.#parts.sessions.forget(user);
    return revoked.answer.status === 200 ? answer : revoked.answer;
  }

  /** Undefined if the operation takes no code. Throws for one that is forged or expired; the replicas know whether it is used. */
  #claimOf({ request, contract, operation }: Call, input: unknown): CodeClaim | undefined {
    const { account } = operation;
    const purpose = purposeOf(account);
    if (!purpose || !takesCode(account)) return undefined;
    const [address, now] = [normaliseAddress(request.address), this.#parts.now()];
    this.#codes.check(address, now);
    const claim = readCode(valueAtPath(input, account.code), purpose, now, codeSigner(this.#parts.keys()));
    if (claim) return claim;
    this.#codes.failed(address, now);
    throw new Rejection(refusalAnswer(contract, operation, INVALID_CODE));
  }

  async #run(call: Call): Promise<Answer> {
    const { request, operation } = call;
    const { secrets } = operation;
    if (request.inputProblem) return this.#submit(call, "").then(({ answer }) => answer);
    if (!secrets) return withOwnToken(call, (await this.#submit(call, request.inputText)).answer);
    const read = readSentInput(secrets, JSON.parse(request.inputText));
    if (!read.ok) {
      const inputProblem = { status: 400, detail: describeProblems(read.problems), errors: read.problems } as const;
      return this.#run({ ...call, request: { ...request, inputProblem } });
    }
    const claim = this.#claimOf(call, read.value);
    // A version without codes has not revoked them.
    if (claim && (await this.#parts.isDisabled(claim.user, request.address)))
      return refusalAnswer(call.contract, operation, INVALID_CODE);
    const known = claim ? { ...call, request: { ...request, endUser: { id: claim.user } } } : call;
    return this.#runSealed(known, secrets, read.value, claim);
  }

  async #runSealed(call: Call, secrets: Secrets, input: unknown, claim: CodeClaim | undefined): Promise<Answer> {
    const { operation, signedIn } = call;
    const { account } = operation;
    const passwordPath = passwordPathOf(operation);
    const { digests } = this.#parts.keys();
    const sealWith = (verifier: string): unknown =>
      replaceSecrets(secrets, input, (text, field) => {
        if (claim && takesCode(account) && field === account.code) return claim.nonce;
        return field === passwordPath ? verifier : keyedDigest(digests, text).toString("hex");
      });
    const withoutPassword = sealWith(OMITTED_PASSWORD);
    const password = passwordPath === undefined ? undefined : valueAtPath(input, passwordPath);
    // The core refuses an update without a user, so it needs no hash.
    if (!account || typeof password !== "string" || (account.action === "update" && !signedIn))
      return withOwnToken(call, (await this.#submit(call, canonicalJson(withoutPassword))).answer);
    if (account.action === "login") return this.#logIn(call, account, withoutPassword, password);
    const verifier = await this.#makeVerifier(call, withoutPassword, password);
    const { answer, account: part } = await this.#submit(call, canonicalJson(sealWith(verifier)));
    const user = signedIn?.identity.user ?? claim?.user ?? part?.user;
    // Also after a timeout: the change may have been made.
    if (user) this.#parts.sessions.forget(user);
    if (answer.status !== 200) return answer;
    if (!user) throw new Error(`the accepted reply of ${operation.name} names no user`);
    return this.#withNewToken(call, answer, user, verifier);
  }

  #makeVerifier({ request, signedIn }: Call, withoutPassword: unknown, password: string): Promise<string> {
    if (signedIn && signedIn.identity.fingerprint === undefined)
      throw new Rejection(problemResponse("forbidden", { detail: LOCAL_PASSWORDS_ONLY }));
    const keys = this.#parts.keys();
    const { key, operation } = request;
    // A retry must give the same verifier, which is part of the request id.
    const salt =
      key === undefined
        ? randomBytes(SALT_BYTES)
        : keyedDigest(keys.salts, signedIn?.identity.user ?? "", key, operation, canonicalJson(withoutPassword));
    const address = normaliseAddress(request.address);
    this.#rate.charge(address, this.#parts.now());
    return this.queue.run("new-password", address, () =>
      makeVerifier(keys, password, salt.subarray(0, SALT_BYTES), this.#parts.passwordCost),
    );
  }

  async #logIn(call: Call, login: Login, input: unknown, password: string): Promise<Answer> {
    const { keys, now, passwordCost, sessions } = this.#parts;
    // A login changes nothing, and a replayed reply would hold an old credential.
    const { key: _, ...request } = call.request;
    const address = normaliseAddress(request.address);
    this.#rate.charge(address, now());
    const { answer, account } = await this.#submit({ ...call, request }, canonicalJson(input));
    const refusal = refusalAnswer(call.contract, call.operation, login.refusal, answer);
    if (answer.status !== 200 && answer.bodyText !== refusal.bodyText) return answer;
    const { user = null, verifier = null } = account ?? {};
    const name = user ?? keyedDigest(keys().digests, loginNameOf(call.operation, login, input)).toString("hex");
    const isRight = await this.#logins.check(name, address, async () => {
      const outcome = await checkPassword(keys(), password, verifier, passwordCost);
      if (outcome === "other-key") this.#parts.onOtherKey();
      if (outcome === "right" && user !== null && verifier !== null) await this.#rehash(call, user, verifier, password);
      return outcome === "right";
    });
    if (!isRight || user === null || verifier === null) return refusal;
    sessions.forget(user);
    return this.#withNewToken(call, answer, user, verifier);
  }

  /** Replaces a weak verifier. The login does not wait for the write; if that fails, the next login tries again. */
  async #rehash(call: Call, id: string, previous: string, password: string): Promise<void> {
    const { keys, passwordCost } = this.#parts;
    const verifier = await strongerVerifier(keys(), password, previous, passwordCost);
    if (verifier === undefined) return;
    this.#submitBuiltIn(call, id, REHASH_OPERATION, { previous, verifier }).catch(() => undefined);
  }

  #submitBuiltIn({ request }: Call, id: string, operation: string, input: unknown): Promise<SplitAnswer> {
    const { address, sealedFor = "" } = request;
    const inputText = canonicalJson(input);
    return this.#parts.submit({ exchange: "", address, sealedFor, endUser: { id }, operation, inputText });
  }

  async #withNewToken(
    { request, contract, operation }: Call,
    answer: Answer,
    user: string,
    verifier: string,
  ): Promise<Answer> {
    const { tokens, keys } = this.#parts;
    this.#logins.succeeded(user, normaliseAddress(request.address));
    const token = await tokens.issue(user, fingerprintOf(keys(), verifier), contract.users?.tokenLifetimeSeconds ?? 0);
    return answerWithToken(answer, operation.account?.token, token);
  }

  async #submitForStaff(request: AdmitRequest): Promise<SplitAnswer> {
    const submitted = await this.#parts.submit(request);
    if (submitted.account?.user) this.#parts.sessions.forget(submitted.account.user);
    return submitted;
  }

  #submit({ request, operation }: Call, inputText: string): Promise<SplitAnswer> {
    const { key, endUser, inputProblem } = request;
    const isValidKey = key !== undefined && key.length <= LIMITS.idempotencyKeyBytesMax && /^[\x21-\x7e]+$/.test(key);
    if (isStaffAction(operation.account)) return this.#submitForStaff({ ...request, inputText });
    if (endUser?.id !== null || !isValidKey || inputProblem) return this.#parts.submit({ ...request, inputText });
    // Anonymous callers behind one address are one principal: only key and input together tell their requests apart.
    if (key.length < ANONYMOUS_KEY_LENGTH_MIN && !operation.account && !operation.readOnly)
      return this.#parts.submit({ ...request, inputText: "", inputProblem: SHORT_KEY });
    const scoped = keyedDigest(this.#parts.keys().salts, "key", key, operation.name, inputText).toString("hex");
    return this.#parts.submit({ ...request, inputText, key: scoped });
  }
}

const SHORT_KEY_ERRORS = [
  {
    field: "Idempotency-Key",
    expected: `at least ${ANONYMOUS_KEY_LENGTH_MIN} random characters from an anonymous caller, such as a UUID`,
  },
];
const SHORT_KEY = { status: 400, detail: describeProblems(SHORT_KEY_ERRORS), errors: SHORT_KEY_ERRORS } as const;

/** The caller gets back the token it sent: a stolen token must not be able to renew itself. */
const withOwnToken = ({ operation, signedIn }: Call, answer: Answer): Answer =>
  signedIn && answer.status === 200 ? answerWithToken(answer, operation.account?.token, signedIn.token) : answer;

/** The fields by which a login finds its user. They identify an unknown account, throttled like a known one. */
function loginNameOf({ access }: OperationContract, { user }: Login, input: unknown): string {
  const paths = [...JSON.stringify([access, user]).matchAll(/\{([\w.-]+)\}/g)].map(([, path = ""]) => path);
  return JSON.stringify(paths.map((path) => valueAtPath(input, path)));
}
