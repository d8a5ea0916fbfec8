/** A gate in front of a scripted core that keeps accounts the way testers derive them, and records all that reaches it. */
import { compileContract, type LogoutInput, refusalProblem, secret, valueAtPath } from "@redoubt/application/internal";
import { type AdmitRequest, problemResponse } from "@redoubt/protocol";
import { canonicalJson, LOGOUT_OPERATION, REHASH_OPERATION, SESSION_OPERATION } from "@redoubt/shared";
import { z } from "zod";
import type { Answer } from "../http/index.ts";
import { EndUserGate, type GateParts } from "./gate.ts";
import { deriveUserKeys } from "./user-keys.ts";

const password = secret(z.string().min(8));
const me = { object: "user/{$user}", mode: "read", as: "me" } as const;
const common = { title: "Call", access: [], output: z.object({ name: z.string() }) };
const compiled = compileContract({
  name: "site",
  title: "Site",
  version: 1,
  users: { scheme: "Token", tokenLifetimeSeconds: 3600 },
  objects: { user: { key: "{id}", schema: z.object({ email: z.string() }) } },
  effects: { mail: { kind: "mail" } },
  operations: {
    register: {
      ...common,
      allow: ["anonymous"],
      input: z.object({ name: z.string(), password }),
      account: { action: "register", password: "password", token: "token" },
    },
    login: {
      ...common,
      allow: ["anonymous"],
      readOnly: true,
      input: z.object({ name: z.string(), password, remember: z.int().optional() }),
      account: { action: "login", user: "{name}", password: "password", token: "token", refusal: "no" },
      refusals: { no: { status: 422, title: "No", detail: "The name or password is wrong." } },
    },
    update: {
      ...common,
      allow: ["user"],
      input: z.object({ password: password.optional() }),
      account: { action: "update", password: "password", token: "token" },
    },
    me: { ...common, allow: ["user"], input: z.object({}), account: { action: "session", token: "token" } },
    logout: { ...common, allow: ["user"], input: z.object({}), account: { action: "logout" } },
    "logout-everywhere": { ...common, allow: ["user"], input: z.object({}), account: { action: "logout-everywhere" } },
    disable: { ...common, input: z.object({ name: z.string() }), account: { action: "disable", user: "{name}" } },
    forgot: {
      ...common,
      allow: ["anonymous"],
      input: z.object({ name: z.string() }),
      output: z.object({}),
      access: [{ ...me, object: "user/{name}" }],
      account: {
        action: "send-reset",
        user: "{name}",
        to: "{me.email}",
        effect: "mail",
        subject: "Reset",
        text: "{code}",
      },
    },
    reset: {
      ...common,
      allow: ["anonymous"],
      input: z.object({ code: secret(z.string()), password }),
      access: [me],
      account: { action: "reset", code: "code", to: "{me.email}", password: "password", token: "token" },
    },
    pay: {
      ...common,
      allow: ["anonymous"],
      input: z.object({ cards: z.array(z.object({ pin: secret(z.string()) })) }),
    },
  },
});
if (!compiled.ok) throw new Error(JSON.stringify(compiled.error));
export const contract = compiled.value;

const json = (body: unknown, status = 200): Answer => ({
  status,
  headers: { "content-type": status === 200 ? "application/json" : "application/problem+json" },
  bodyText: canonicalJson(body),
});

export interface Reply extends Answer {
  readonly body: Readonly<Record<string, string>>;
}

export class Site {
  now = Date.now();
  readonly admitted: AdmitRequest[] = [];
  readonly errors: string[] = [];
  readonly verifiers = new Map<string, unknown>();
  readonly revoked: string[] = [];
  readonly #replies = new Map<string, (answer: Answer) => void>();
  readonly #gate: EndUserGate;

  constructor(parts: Partial<GateParts> = {}) {
    this.#gate = new EndUserGate({
      current: () => ({ contract, version: "1" }),
      readKeys: () => deriveUserKeys("the key of this test"),
      issuers: [],
      primary: () => ({
        admit: (request) => {
          this.admitted.push(request);
          this.#gate.onAnswer(request.exchange, this.#answer(request));
        },
        lookUp: ({ exchange }) =>
          this.#gate.onAnswer(exchange, json({ body: { name: "ann", $account: { user: "ann", verifier: "v" } } })),
      }),
      respond: (exchange, answer) => this.#replies.get(exchange)?.(answer),
      logError: (_, message) => this.errors.push(message),
      now: () => this.now,
      passwordCost: 4,
      ...parts,
    });
  }

  call(operation: string, input: unknown, more: Partial<AdmitRequest> = {}): Promise<Reply> {
    const inputText = canonicalJson(input);
    return this.#ask((exchange) => this.#gate.admit({ exchange, address: "192.0.2.1", operation, inputText, ...more }));
  }

  as(token: string | undefined, operation = "me", input: unknown = {}): Promise<Reply> {
    return this.call(operation, input, { authorization: `Token ${token}` });
  }

  logOutByAdministrator(user: string): Promise<Answer> {
    return this.#gate.logOut(user);
  }

  lookUp(): Promise<Reply> {
    return this.#ask((exchange) => this.#gate.lookUp({ exchange, address: "192.0.2.1", requestId: "id" }));
  }

  #ask(send: (exchange: string) => void): Promise<Reply> {
    const exchange = `exchange-${this.#replies.size}`;
    return new Promise((resolve) => {
      this.#replies.set(exchange, (answer) => resolve({ ...answer, body: JSON.parse(answer.bodyText) }));
      send(exchange);
    });
  }

  #answer({ operation, inputText, inputProblem, endUser }: AdmitRequest): Answer {
    if (inputProblem) return problemResponse("malformed-request", inputProblem);
    const declared = contract.operations[operation];
    if (!declared) return problemResponse("unknown-operation");
    if (declared.allow.includes("user") && !endUser?.id) return problemResponse("unauthenticated");
    const input: unknown = JSON.parse(inputText);
    const name = String(valueAtPath(input, "name") ?? endUser?.id);
    const sealed = valueAtPath(input, "password");
    if (operation === "login" && !this.verifiers.has(name)) return json(refusalProblem(contract, declared, "no"), 422);
    if (operation !== "login" && sealed !== undefined) this.verifiers.set(name, sealed);
    if (operation === REHASH_OPERATION && this.verifiers.get(name) === valueAtPath(input, "previous"))
      this.verifiers.set(name, valueAtPath(input, "verifier"));
    if (operation === LOGOUT_OPERATION) this.#logOut(name, input as LogoutInput);
    if (operation === "disable") this.verifiers.set(name, `disabled:${this.verifiers.get(name) ?? ""}`);
    const hasPart = ["register", "disable", "login", SESSION_OPERATION].includes(operation);
    const $account = { user: name, verifier: this.verifiers.get(name) ?? null, revoked: this.revoked };
    return json({ name, ...(hasPart && { $account }) });
  }

  #logOut(user: string, { token, fingerprint }: LogoutInput): void {
    if (token) this.revoked.push(token.id);
    else this.verifiers.set(user, `${this.verifiers.get(user)}$${fingerprint}`);
  }
}
