/** An OpenAPI document of the Conduit API, as a validator of replies. */
import { strict as assert } from "node:assert";
import { readFileSync } from "node:fs";
import { basename } from "node:path";
import { Ajv2020 } from "ajv/dist/2020.js";
import addFormats from "ajv-formats";
import { parse } from "yaml";

const METHODS = ["get", "post", "put", "patch", "delete"];

/** @param {string} step */
const pointerStep = (step) => encodeURIComponent(step.replaceAll("~", "~0").replaceAll("/", "~1"));

export class ApiDescription {
  #ajv = new Ajv2020({ strict: false, allErrors: true });
  #document;
  #prefix;

  /** @param {string} file */
  static fromFile(file) {
    return new ApiDescription(basename(file), parse(readFileSync(file, "utf8")), "");
  }

  /** @param {string} url */
  static async fromCluster(url) {
    const document = await (await fetch(`${url}/v1/openapi.json`)).json();
    return new ApiDescription("the cluster's openapi.json", document, "/api");
  }

  /**
   * @param {string} name
   * @param {any} document
   * @param {string} prefix of the API's paths in the document
   */
  constructor(name, document, prefix) {
    this.name = name;
    this.#document = document;
    this.#prefix = prefix;
    addFormats.default(this.#ajv);
    this.#ajv.addSchema(document, "api");
    /** As `GET /articles/{slug}`. */
    this.operations = Object.entries(document.paths)
      .filter(([path]) => path.startsWith(`${prefix}/`))
      .flatMap(([path, item]) =>
        METHODS.filter((method) => method in item).map(
          (method) => `${method.toUpperCase()} ${path.slice(prefix.length)}`,
        ),
      );
  }

  /**
   * Throws when the document does not allow this reply.
   * @param {string} operation
   * @param {{ status: number, type: string | undefined, body: unknown }} reply
   */
  validate(operation, { status, type, body }) {
    const [method = "", path = ""] = operation.split(" ");
    const steps = ["paths", this.#prefix + path, method.toLowerCase(), "responses"];
    const responses = steps.reduce((value, step) => value?.[step], this.#document);
    assert.ok(responses, `${this.name} lacks ${operation}`);
    // RealWorld's document lists neither 403 nor 404; its clients read them like a 422.
    const isUnlisted = (status === 403 || status === 404) && !(status in responses) && this.#prefix === "";
    const key = String(isUnlisted ? 422 : status);
    const { $ref } = responses[key] ?? assert.fail(`${this.name} has no status ${status} for ${operation}`);
    const place = $ref ? $ref.split("/").slice(1) : [...steps, key];
    const { content = {} } = place.reduce((value, step) => value[step], this.#document);
    if (Object.keys(content).length === 0) {
      assert.ok(status >= 400 || body === undefined, `${operation}: ${status} must have no body`);
      return;
    }
    assert.ok(type !== undefined && type in content, `${this.name} has no ${type} in ${status} of ${operation}`);
    const validate = this.#ajv.getSchema(`api#/${[...place, "content", type, "schema"].map(pointerStep).join("/")}`);
    assert.ok(validate?.(body), `${operation} ${status} by ${this.name}: ${this.#ajv.errorsText(validate?.errors)}`);
  }
}
