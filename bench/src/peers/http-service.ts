/**
 * The HTTP layer of the baseline servers: `POST /v1/operations/<name>` with JSON in and out. It validates the input
 * against the contract's schema, as any service would, and does nothing else that the cluster's own listener does.
 */
import { readFileSync } from "node:fs";
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import { join } from "node:path";
import type { ContractJson } from "@redoubt/application/internal";
import type { ValidateFunction } from "ajv";
import { Ajv2020 } from "ajv/dist/2020.js";
import addFormats from "ajv-formats";

export interface ServiceReply {
  readonly status: number;
  readonly body: unknown;
}

/** Answers a valid request. `key` is the client's `Idempotency-Key`, "" when there is none. */
export type Serve = (operation: string, input: unknown, key: string) => Promise<ServiceReply>;

const PREFIX = "/v1/operations/";
export const KEEP_ALIVE_MS = 65_000;

export const contractOf = (bundle: string): ContractJson =>
  JSON.parse(readFileSync(join(bundle, "contract.json"), "utf8")) as ContractJson;

export function serveOverHttp(contract: ContractJson, port: number, serve: Serve, close: () => Promise<void>): void {
  const ajv = new Ajv2020({ strict: false, validateSchema: false });
  addFormats.default(ajv);
  const validators = new Map<string, ValidateFunction>(
    Object.values(contract.operations).map(({ name, input }) => [name, ajv.compile(input)]),
  );

  async function answer(request: IncomingMessage, text: string): Promise<ServiceReply> {
    const operation = request.url?.startsWith(PREFIX) ? request.url.slice(PREFIX.length) : "";
    const validate = validators.get(operation);
    if (request.method !== "POST" || validate === undefined) return { status: 404, body: { title: "Not found" } };
    let input: unknown;
    try {
      input = JSON.parse(text);
    } catch {
      return { status: 400, body: { title: "The body must be JSON" } };
    }
    if (!validate(input)) return { status: 400, body: { title: ajv.errorsText(validate.errors) } };
    const key = request.headers["idempotency-key"];
    return serve(operation, input, typeof key === "string" ? key : "");
  }

  const server = createServer({ keepAliveTimeout: KEEP_ALIVE_MS, noDelay: true }, (request, response) => {
    let text = "";
    request.setEncoding("utf8");
    request.on("data", (chunk: string) => {
      text += chunk;
    });
    request.on("end", () => {
      answer(request, text).then(
        (reply) => write(response, reply),
        (error: unknown) => write(response, { status: 500, body: { title: String(error) } }),
      );
    });
  });
  listen(server, port, close);
}

/** Listens on 127.0.0.1, reports that in one line of JSON, and ends the process when its standard input closes. */
export function listen(server: Server, port: number, close: () => Promise<void>): void {
  server.listen({ host: "127.0.0.1", port }, () =>
    process.stdout.write(`${JSON.stringify({ url: `http://127.0.0.1:${port}`, pid: process.pid })}\n`),
  );
  process.stdin.resume().once("close", () => void close().finally(() => process.exit(0)));
}

function write(response: ServerResponse, { status, body }: ServiceReply): void {
  const text = JSON.stringify(body);
  response.writeHead(status, { "content-type": "application/json", "content-length": Buffer.byteLength(text) });
  response.end(text);
}
