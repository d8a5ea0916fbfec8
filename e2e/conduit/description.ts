/** An OpenAPI document of the Conduit API, as a validator of replies. */
import { strict as assert } from "node:assert";
import { readFileSync } from "node:fs";
import { basename } from "node:path";
import addFormats from "ajv-formats";
import { Ajv2020 } from "ajv/dist/2020.js";
import { parse } from "yaml";
import type { Json } from "../harness/http.ts";

const METHODS = ["get", "post", "put", "patch", "delete"];

const pointerStep = (step: string) => encodeURIComponent(step.replaceAll("~", "~0").replaceAll("/", "~1"));

export class ApiDescription {
  readonly name: string;
  /** As `GET /articles/{slug}`. */
  readonly operations: string[];
  #ajv = new Ajv2020({ strict: false, allErrors: true });
  #document;
  #prefix;

  static fromFile(file: string) {
    return new ApiDescription(basename(file), parse(readFileSync(file, "utf8")), "");
  }

  static async fromCluster(url: string) {
    const document = await (await fetch(`${url}/v1/openapi.json`)).json();
    return new ApiDescription("the cluster's openapi.json", document, "/api");
  }

  /** @param prefix of the API's paths in the document */
  constructor(name: string, document: Json, prefix: string) {
    this.name = name;
    this.#document = document;
    this.#prefix = prefix;
    addFormats.default(this.#ajv);
    this.#ajv.addSchema(document, "api");

    this.operations = Object.entries<object>(document.paths)
      .filter(([path]) => path.startsWith(`${prefix}/`))
      .flatMap(([path, item]) =>
        METHODS.filter((method) => method in item).map(
          (method) => `${method.toUpperCase()} ${path.slice(prefix.length)}`,
        ),
      );
  }

  /** Throws when the document does not allow this reply. */
  validate(operation: string, { status, type, body }: { status: number; type: string | undefined; body: unknown }) {
    const [method = "", path = ""] = operation.split(" ");
    const steps = ["paths", this.#prefix + path, method.toLowerCase(), "responses"];
    const responses = steps.reduce((value, step) => value?.[step], this.#document);
    assert.ok(responses, `${this.name} lacks ${operation}`);
    // RealWorld's document lists neither 403 nor 404; its clients read them like a 422.
    const isUnlisted = (status === 403 || status === 404) && !(status in responses) && this.#prefix === "";
    const key = String(isUnlisted ? 422 : status);
    const { $ref } = responses[key] ?? assert.fail(`${this.name} has no status ${status} for ${operation}`);
    const place = $ref ? $ref.split("/").slice(1) : [...steps, key];
    const { content = {} } = place.reduce((value: Json, step: Json) => value[step], this.#document);
    if (Object.keys(content).length === 0) {
      assert.ok(status >= 400 || body === undefined, `${operation}: ${status} must have no body`);
      return;
    }
    assert.ok(type !== undefined && type in content, `${this.name} has no ${type} in ${status} of ${operation}`);
    const validate = this.#ajv.getSchema(`api#/${[...place, "content", type, "schema"].map(pointerStep).join("/")}`);
    assert.ok(validate?.(body), `${operation} ${status} by ${this.name}: ${this.#ajv.errorsText(validate?.errors)}`);
  }
}
