/** Cross-origin resource sharing as the Fetch standard defines it: preflights, and the headers of every other answer. Pure. */
import type { CorsContract } from "@redoubt/application";
import { type Answer, httpProblemResponse } from "../../adapters/http/http-problems.ts";
import type { RequestFields } from "../../adapters/http/request-fields.ts";

type Headers = Answer["headers"];

const EXPOSED =
  "Redoubt-Request-Id, Redoubt-Reference, Redoubt-Next, Idempotent-Replayed, Retry-After, Location, Allow, WWW-Authenticate";
const VARY = { vary: "Origin" };
/** The longest time that Chromium honours. */
const PREFLIGHT_SECONDS = 7_200;
const HEADER_NAME = /^[!#$%&'*+.^_`|~0-9A-Za-z-]+$/;

export class Cors {
  readonly #allowed: ReadonlyMap<string, Headers>;
  readonly #forAll: Headers | undefined;

  constructor({ origins, credentials }: CorsContract) {
    const headersFor = (origin: string): Headers => ({
      "access-control-allow-origin": origin,
      ...(credentials && { "access-control-allow-credentials": "true" }),
      "access-control-expose-headers": EXPOSED,
    });
    this.#forAll = origins.includes("*") ? headersFor("*") : undefined;
    this.#allowed = new Map(origins.map((origin) => [origin, { ...headersFor(origin), ...VARY }]));
  }

  /** The headers of any answer to a request from this origin. */
  headers(origin: string | undefined): Headers {
    return this.#forAll ?? this.#allowed.get(origin ?? "") ?? VARY;
  }

  /**
   * The answer to an OPTIONS request that is a preflight, otherwise undefined. It is the same for every path and method, so that
   * a page sees the 404 or 405 of its request and not a network error.
   */
  preflight({ origin, corsMethod, corsHeaders = "" }: RequestFields): Answer | undefined {
    if (origin === undefined || corsMethod === undefined) return undefined;
    if (this.#forAll === undefined && !this.#allowed.has(origin))
      return httpProblemResponse({
        name: "origin-not-allowed",
        field: "Origin",
        expected: "one of the contract's cors.origins",
      });
    // The wildcard does not cover Authorization, so the names that were asked for are repeated.
    const names = corsHeaders
      .split(",")
      .map((name) => name.trim())
      .filter((name) => HEADER_NAME.test(name));
    const headers = {
      "access-control-allow-methods": "GET, HEAD, POST, PUT, PATCH, DELETE",
      ...(names.length > 0 && { "access-control-allow-headers": names.join(", ") }),
      "access-control-max-age": String(PREFLIGHT_SECONDS),
    };
    return { status: 204, headers, bodyText: "" };
  }
}
