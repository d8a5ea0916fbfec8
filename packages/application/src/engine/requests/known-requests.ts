/**
 * A bounded cache of what follows from a scoped request's input and ticket. A server needs that for every fetch, for the
 * change itself, and for each run of its access list.
 */
import { RecentlyUsed } from "@redoubt/shared";
import type { ContractJson, OperationContract } from "../../model/contract/contract-json.ts";
import { factsOfTicket, type TicketValues } from "../../model/names/request-facts.ts";
import { normalizedInput } from "../../model/schemas/contract-readers.ts";
import { heapBytesOf } from "../records/parsed-objects.ts";
import type { ScopedRequest } from "../scope/scope.ts";

export interface TicketFacts {
  readonly principal: string;
  readonly now: number;
  readonly seed: string;
}

export interface KnownRequest<Declared> extends ScopedRequest {
  readonly inputText: string;
  readonly facts: TicketValues;
  /** Set by the cache's owner. */
  declared: Declared | undefined;
}

/** Estimated heap of the parsed inputs that a process keeps for each application version. @limit Execution */
const INPUT_BYTES_MAX = 4 * 1024 * 1024;
const ENTRY_BYTES = 4_096;

export class KnownRequests<Declared> {
  readonly #contract: ContractJson;
  readonly #bySeed = new RecentlyUsed<string, KnownRequest<Declared>>(INPUT_BYTES_MAX);

  constructor(contract: ContractJson) {
    this.#contract = contract;
  }

  /** Throws if the input is not JSON. */
  of(operation: OperationContract, inputText: string, ticket: TicketFacts): KnownRequest<Declared> {
    const known = this.#bySeed.get(ticket.seed);
    const isSameTicket = known?.facts.principal === ticket.principal && known.facts.now === ticket.now;
    if (isSameTicket && known.operation === operation && known.inputText === inputText) return known;
    const contract = this.#contract;
    const input = normalizedInput(contract, operation.name, JSON.parse(inputText));
    const request = { contract, operation, input, inputText, facts: factsOfTicket(ticket), declared: undefined };
    // A replica evaluates a derived read only once.
    if (operation.derived && operation.readOnly) return request;
    // Trimming first keeps the newest request, however large it is.
    this.#bySeed.trim();
    this.#bySeed.set(ticket.seed, request, ENTRY_BYTES + heapBytesOf(inputText));
    return request;
  }
}
