/**
 * The circuit breaker distinguishes a faulty acceptance test from malformed requests (docs/internals/protocol.md §6). A circuit
 * covers one check of one operation of one version. It opens when several established principals have failures
 * confirmed by shadow runs, either within a minute or, for a version that replaced another, among that version's first
 * requests.
 *
 * While a circuit is open, such failures cause no blame, block or signature. The breaker never rolls a version back; an
 * administrator does that.
 *
 * This file only counts, in wall-clock milliseconds so that the state can be journalled. `open-circuit.ts` acts on the
 * result.
 */
import { isEndUser } from "@redoubt/shared";
import type { Circuit, CircuitName } from "../../types.ts";

/**
 * Established clients that must fail the same check of one operation for the circuit breaker to open.
 * @limit Circuit breaker
 */
export const BREAKER_PRINCIPALS = 3;
/**
 * Period within which those failures must occur. During a version's trial they may be any time apart.
 * @limit Circuit breaker
 */
const WINDOW_MS = 60_000;
/** Callers whose failures open a circuit, if end users are among them. Those must be established, and their accounts not fresh. @limit Circuit breaker */
const BREAKER_END_USERS = 5;
/** Period within which an end user's failure counts. @limit Circuit breaker */
const END_USER_WINDOW_MS = 600_000;
/** Time after the last failure at which an open circuit closes. @limit Circuit breaker */
export const BREAKER_OPEN_MS = 300_000;
const FAILURES_KEPT_MAX = 64;
const CIRCUITS_MAX = 256;

export interface ConfirmedFailure extends CircuitName {
  readonly principal: string;
  /** It had a verified request before, matched no signature and was not in the suspect lane. */
  readonly isEstablished: boolean;
  /** Among the first requests of a version that replaced another. */
  readonly onTrial: boolean;
  /** The operation is still in its canary period, so failures count against the application (canary.ts). */
  readonly isUnproven: boolean;
}

interface MutableCircuit extends CircuitName {
  failures: { readonly principal: string; readonly at: number; readonly onTrial: boolean }[];
  /** 0 if it never opened. */
  openedAt: number;
  openUntil: number;
  withheld: number;
  /** Opened by a single failure in the canary period, without confirmation by several principals. */
  isOfTrial: boolean;
  /** Its closing has been reported. */
  isClosedKnown: boolean;
}

export interface CircuitView extends Circuit {
  readonly isOpen: boolean;
  readonly principals: number;
}

const nameOf = ({ applicationVersion, operation, check }: CircuitName): string =>
  `${applicationVersion} ${operation} ${check}`;

export class Breaker {
  readonly #circuits = new Map<string, MutableCircuit>();

  /**
   * Counts a confirmed failure. `withhold`: blame nobody for it. `tripped`: the circuit has just opened. `since`: the
   * time from which failures are attributed to the faulty test, in milliseconds since 1970.
   */
  count(
    failure: ConfirmedFailure,
    wall: number,
  ): { readonly withhold: boolean; readonly tripped: boolean; readonly since: number } {
    const circuit = this.#circuitOf(failure);
    const wasOpen = wall < circuit.openUntil;
    if (!wasOpen) circuit.isOfTrial = failure.isUnproven;
    if (failure.isUnproven) circuit.openUntil = wall + BREAKER_OPEN_MS;
    if (failure.isEstablished) {
      const { principal, onTrial } = failure;
      const counting = countingOf(circuit, wall).filter((each) => each.principal !== principal);
      circuit.failures = [...counting.slice(1 - FAILURES_KEPT_MAX), { principal, at: wall, onTrial }];
      if (areEnough(circuit, wall)) circuit.isOfTrial = false;
      // A single client cannot keep the circuit open after the canary period.
      if (!circuit.isOfTrial && (wasOpen || areEnough(circuit, wall))) circuit.openUntil = wall + BREAKER_OPEN_MS;
    }
    const isOpen = wall < circuit.openUntil;
    if (isOpen && !wasOpen) {
      circuit.openedAt = wall;
      circuit.isClosedKnown = false;
    }
    const windowMs = isEndUser(failure.principal) ? END_USER_WINDOW_MS : WINDOW_MS;
    return { withhold: isOpen, tripped: isOpen && !wasOpen, since: failure.onTrial ? 0 : wall - windowMs };
  }

  get isEmpty(): boolean {
    return this.#circuits.size === 0;
  }

  noteWithheld(name: CircuitName): void {
    const circuit = this.#circuits.get(nameOf(name));
    if (circuit) circuit.withheld++;
  }

  isOpen(name: CircuitName, wall: number): boolean {
    return wall < (this.#circuits.get(nameOf(name))?.openUntil ?? 0);
  }

  /** Some check of this operation of this version is suspect. */
  isSuspect(applicationVersion: string, operation: string, wall: number): boolean {
    if (this.#circuits.size === 0) return false;
    for (const circuit of this.#circuits.values())
      if (
        circuit.operation === operation &&
        circuit.applicationVersion === applicationVersion &&
        wall < circuit.openUntil
      )
        return true;
    return false;
  }

  /** Keeps circuits open during the canary period, so that their withheld requests wait for a corrected version. */
  renew(isInCanaryPeriod: (circuit: CircuitName) => boolean, wall: number): void {
    for (const circuit of this.#circuits.values())
      if (
        circuit.isOfTrial &&
        wall < circuit.openUntil &&
        wall > circuit.openUntil - BREAKER_OPEN_MS / 2 &&
        isInCanaryPeriod(circuit)
      )
        circuit.openUntil = wall + BREAKER_OPEN_MS;
  }

  /** Returns the circuits that have closed for lack of failures since the last call. */
  takeClosed(wall: number): Circuit[] {
    const closed: Circuit[] = [];
    for (const circuit of this.#circuits.values()) {
      if (circuit.openedAt === 0 || circuit.isClosedKnown || wall < circuit.openUntil) continue;
      circuit.isClosedKnown = true;
      circuit.failures = [];
      closed.push(plain(circuit));
    }
    return closed;
  }

  /** Closes and returns the open circuits of a retired version, whose tests can no longer fail valid requests. */
  closeAll(applicationVersion: string, wall: number): Circuit[] {
    const open = [...this.#circuits.values()].filter(
      (circuit) => circuit.applicationVersion === applicationVersion && wall < circuit.openUntil,
    );
    for (const circuit of open) {
      circuit.openUntil = wall;
      circuit.isClosedKnown = true;
      circuit.failures = [];
    }
    return open.map(plain);
  }

  restore(circuit: Circuit): void {
    const { openedAt, openUntil, withheld } = circuit;
    Object.assign(this.#circuitOf(circuit), { openedAt, openUntil, withheld, isClosedKnown: false });
  }

  /** Returns every circuit that has ever opened. */
  export(): Circuit[] {
    return [...this.#circuits.values()].filter(({ openedAt }) => openedAt > 0).map(plain);
  }

  views(wall: number): CircuitView[] {
    return [...this.#circuits.values()].map((circuit) => ({
      ...plain(circuit),
      isOpen: wall < circuit.openUntil,
      principals: countingOf(circuit, wall).length,
    }));
  }

  view(name: CircuitName): Circuit | undefined {
    const circuit = this.#circuits.get(nameOf(name));
    return circuit && plain(circuit);
  }

  #circuitOf({ applicationVersion, operation, check }: CircuitName): MutableCircuit {
    const name = nameOf({ applicationVersion, operation, check });
    const known = this.#circuits.get(name);
    if (known) return known;
    const circuit: MutableCircuit = {
      applicationVersion,
      operation,
      check,
      failures: [],
      openedAt: 0,
      openUntil: 0,
      withheld: 0,
      isOfTrial: false,
      isClosedKnown: true,
    };
    this.#circuits.set(name, circuit);
    if (this.#circuits.size > CIRCUITS_MAX) this.#forgetOldest(name);
    return circuit;
  }

  #forgetOldest(but: string): void {
    for (const [name, { openUntil }] of this.#circuits)
      if (name !== but && openUntil === 0) {
        this.#circuits.delete(name);
        return;
      }
    for (const name of this.#circuits.keys())
      if (name !== but) {
        this.#circuits.delete(name);
        return;
      }
  }
}

/** One for each principal. */
const countingOf = ({ failures }: MutableCircuit, wall: number): MutableCircuit["failures"] =>
  failures.filter(
    ({ principal, at, onTrial }) => onTrial || wall - at < (isEndUser(principal) ? END_USER_WINDOW_MS : WINDOW_MS),
  );

function areEnough(circuit: MutableCircuit, wall: number): boolean {
  const counting = countingOf(circuit, wall);
  const clients = counting.filter(({ principal }) => !isEndUser(principal));
  return clients.length >= BREAKER_PRINCIPALS || counting.length >= BREAKER_END_USERS;
}

const plain = ({ applicationVersion, operation, check, openedAt, openUntil, withheld }: MutableCircuit): Circuit => ({
  applicationVersion,
  operation,
  check,
  openedAt,
  openUntil,
  withheld,
});
