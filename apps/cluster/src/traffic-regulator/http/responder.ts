/** How the client API answers a request, and how tracing observes that. */
import type { Answer } from "../../adapters/http/http-problems.ts";
import type { HttpRequest } from "../../adapters/http/message-stream.ts";
import type { Route } from "./routing/routes.ts";
import type { Sender } from "./sender.ts";

/** A connection, or the tracer's wrapper around it. */
export interface Responder {
  exchange: string | undefined;
  answer(answer: Answer): void;
  /** The client disconnected before the answer. */
  onAbandoned?(): void;
}

export interface Exchange {
  readonly connection: Responder;
  readonly sender: Sender;
}

export interface ExchangeTracer {
  /**
   * Returns the exchange itself unless it is traced.
   * @param share `client ID` or `address ADDRESS`
   */
  observe(request: HttpRequest, route: Route, exchange: Exchange, share: string): Exchange;
}
