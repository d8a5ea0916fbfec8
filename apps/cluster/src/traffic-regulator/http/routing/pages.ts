/** The responses that need no core: the OpenAPI document, the probes, and unknown paths and methods. */
import { problemResponse } from "@redoubt/protocol";
import type { Answer } from "../../../adapters/http/http-problems.ts";
import type { RouteTable } from "../../../applications/routes/route-table.ts";
import { errorAnswer } from "./route-answer.ts";
import type { Route } from "./routes.ts";

export class Pages {
  readonly #served: { readonly openApi: unknown };
  readonly #isReady: () => boolean;
  #openApi: { readonly document: unknown; readonly text: string } | undefined;

  constructor(served: { readonly openApi: unknown }, isReady: () => boolean) {
    this.#served = served;
    this.#isReady = isReady;
  }

  answer(route: Exclude<Route, { kind: "operation" | "own" | "request" }>, method: string, routes: RouteTable): Answer {
    switch (route.kind) {
      case "openapi":
        return json(200, this.#openApiText());
      case "health":
        return json(200, '{"status":"ok"}');
      case "ready": {
        const ready = this.#isReady();
        return json(ready ? 200 : 503, JSON.stringify({ status: ready ? "ready" : "starting" }));
      }
      case "server":
        return { status: 200, headers: { allow: "GET, HEAD, POST" }, bodyText: "" };
      case "method":
        return methodNotAllowed(route.allow);
      case "own-method":
        if (method === "OPTIONS" && routes.cors) return { status: 204, headers: { allow: route.allow }, bodyText: "" };
        return errorAnswer(routes.errors, methodNotAllowed(route.allow));
      case "own-unknown":
        return errorAnswer(routes.errors, problemResponse("not-found"));
      case "unknown":
        return problemResponse("not-found");
    }
  }

  #openApiText(): string {
    const { openApi: document } = this.#served;
    if (this.#openApi?.document !== document) this.#openApi = { document, text: JSON.stringify(document) };
    return this.#openApi?.text ?? "";
  }
}

function methodNotAllowed(allow: string): Answer {
  const answer = problemResponse("method-not-allowed");
  return { ...answer, headers: { ...answer.headers, allow } };
}

const json = (status: number, bodyText: string): Answer => ({
  status,
  headers: { "content-type": "application/json" },
  bodyText,
});
