/**
 * Closed-loop clients: each sends a request and retries with the same key until it has a definite answer, then sends
 * the next. They retry on a timeout, 429, 503 and 504, as the client API specifies.
 */
import type { RequestId } from "@redoubt/shared";
import { ACCOUNTS, type BankInput, type BankOperation } from "../bank.ts";
import type { ClientOperation } from "../observation/observation.ts";
import type { SeededRandom } from "../random.ts";

export interface ClientPlan {
  readonly name: string;
  /** The principal whose key it uses; its own by default. Clients that share a key act as one concurrent client. */
  readonly principal?: string;
  readonly operations: number;
  /** The maximum delay between a response and the next request. */
  readonly thinkMs?: number;
  /** It sends new requests only at multiples of this time, together with the other clients that do. */
  readonly beatMs?: number;
  /** It sends nothing before this time. */
  readonly startMs?: number;
  /** Mixed in among the honest operations, by a client whose name does not start with "honest". */
  readonly attacks: readonly BankOperation[];
  /** Its script contains attacks, so it is no bystander. */
  readonly hasHostileScript?: boolean;
  /** It never attacks, but its requests meet a bug and may be rejected. */
  readonly isVictim?: boolean;
  /** After a rejection, it retries until it gets the answer of the run that a reviewer has started. */
  readonly awaitsRuns?: boolean;
  /** After a failover, it talks to the former regulator for as long as that one runs. */
  readonly staysWithFormer?: boolean;
  /** Its first requests, exactly as given; they count towards `operations`. */
  readonly script?: readonly {
    readonly operation: string;
    readonly input: BankInput;
    readonly key: string;
    readonly notBeforeMs?: number;
  }[];
}

export interface Response {
  readonly status: number;
  readonly replyText: string;
  readonly requestId: string | undefined;
}

export interface ClientDependencies {
  readonly now: () => number;
  readonly later: (delayMs: number, run: () => void) => void;
  /** Sends to the regulator; the answer comes through {@link SimulatedClient.answered} with the exchange. */
  readonly submit: (exchange: string, client: SimulatedClient, operation: ClientOperation) => void;
  readonly nextId: () => number;
}

const TIMEOUT_MS = 1_500;
const START_SPREAD_MS = 50;

export class SimulatedClient {
  readonly name: string;
  readonly principal: string;
  readonly address: string;
  readonly history: ClientOperation[] = [];
  readonly #plan: ClientPlan;
  readonly #random: SeededRandom;
  readonly #dependencies: ClientDependencies;
  #current: ClientOperation | undefined;
  #exchange = "";
  #exchanges = 0;
  #remaining: number;
  readonly #attacks: BankOperation[];

  constructor(plan: ClientPlan, address: string, random: SeededRandom, dependencies: ClientDependencies) {
    this.name = plan.name;
    this.principal = plan.principal ?? plan.name;
    this.address = address;
    this.#plan = plan;
    this.#random = random;
    this.#dependencies = dependencies;
    this.#remaining = plan.operations;
    this.#attacks = [...plan.attacks];
  }

  get done(): boolean {
    return this.#current === undefined && this.#remaining === 0;
  }

  get isAttacker(): boolean {
    return this.#plan.attacks.length > 0 || this.#plan.hasHostileScript === true;
  }

  get staysWithFormer(): boolean {
    return this.#plan.staysWithFormer === true;
  }

  get isVictim(): boolean {
    return this.#plan.isVictim === true;
  }

  start(): void {
    const { startMs } = this.#plan;
    this.#nextAfter(startMs ?? this.#random.between(1, START_SPREAD_MS));
  }

  #nextAfter(delayMs: number): void {
    const { beatMs } = this.#plan;
    const now = this.#dependencies.now();
    const waitMs = beatMs ? Math.ceil((now + delayMs) / beatMs) * beatMs - now : delayMs;
    this.#dependencies.later(waitMs, () => this.#next());
  }

  #next(): void {
    if (this.#remaining === 0) return;
    const waitMs = (this.#plan.script?.[this.history.length]?.notBeforeMs ?? 0) - this.#dependencies.now();
    if (waitMs > 0) {
      this.#dependencies.later(waitMs + 1, () => this.#next());
      return;
    }
    this.#remaining -= 1;
    const id = this.#dependencies.nextId();
    const scripted = this.#plan.script?.[this.history.length];
    const attackNow = this.#attacks.length > 0 && (this.#remaining < this.#attacks.length || this.#random.chance(0.4));
    const chosen = attackNow ? (this.#attacks.shift() as BankOperation) : this.#honestOperation();
    const operation = scripted?.operation ?? chosen;
    const input = scripted?.input ?? this.#input(chosen, `${this.#plan.name}-${id}`);
    const entry: ClientOperation = {
      id,
      client: this.name,
      operation,
      input,
      key: scripted?.key ?? input.stamp,
      invokedAt: this.#dependencies.now(),
      completedAt: undefined,
      status: undefined,
      replyText: undefined,
      requestId: undefined,
      sent: 0,
    };
    this.history.push(entry);
    this.#current = entry;
    this.#send();
  }

  answered(exchange: string, response: Response): void {
    const current = this.#current;
    if (exchange !== this.#exchange || !current) return;
    const isOfRun = this.#plan.awaitsRuns === true && (response.requestId ?? current.requestId) !== current.requestId;
    const awaitsRun = this.#plan.awaitsRuns === true && response.status === 403 && !isOfRun;
    if (response.status === 429 || response.status === 503 || response.status === 504) {
      this.#exchange = "";
      this.#dependencies.later(this.#random.between(10, 60), () => {
        if (this.#current === current) this.#send();
      });
      return;
    }
    // Held for review: poll until there is a definite answer.
    if (response.status === 202 || awaitsRun) {
      if (!awaitsRun) current.held = true;
      this.#exchange = "";
      this.#dependencies.later(this.#random.between(20, 150), () => {
        if (this.#current === current) this.#send();
      });
      return;
    }
    if (isOfRun) current.requestId = response.requestId as RequestId;
    current.completedAt = this.#dependencies.now();
    current.status = response.status;
    current.replyText = response.replyText;
    this.#current = undefined;
    this.#nextAfter(this.#random.between(0, this.#plan.thinkMs ?? 8));
  }

  #send(): void {
    const current = this.#current;
    if (!current) return;
    current.sent += 1;
    const exchange = `${this.name}/${++this.#exchanges}`;
    this.#exchange = exchange;
    this.#dependencies.submit(exchange, this, current);
    this.#dependencies.later(TIMEOUT_MS, () => {
      if (this.#current === current && this.#exchange === exchange) this.#send();
    });
  }

  #honestOperation(): BankOperation {
    const draw = this.#random();
    if (draw < 0.5) return "transfer";
    return draw < 0.75 ? "deposit" : "read";
  }

  #input(operation: BankOperation, stamp: string): BankInput {
    const random = this.#random;
    const account = random.below(ACCOUNTS);
    if (operation === "transfer") {
      const to = (account + 1 + random.below(ACCOUNTS - 1)) % ACCOUNTS;
      return { from: account, to, amount: 1 + random.below(400), stamp };
    }
    if (operation === "read") {
      const other = (account + 1 + random.below(ACCOUNTS - 1)) % ACCOUNTS;
      return { accounts: random.chance(0.5) ? [account] : [account, other], stamp };
    }
    return { account, amount: 1 + random.below(50), stamp };
  }
}
