/** `GET /metrics` for Prometheus, on its own loopback port. */
import { once } from "node:events";
import { createServer, type ServerResponse } from "node:http";
import type { Metrics } from "../../../adapters/metrics/index.ts";

export interface MetricsServer {
  readonly url: string;
  close(): Promise<void>;
}

export async function serveMetrics(metrics: Metrics, port: number): Promise<MetricsServer> {
  const server = createServer((request, response) => {
    if (request.url !== "/metrics") respond(response, 404, "text/plain", "Not found. Use /metrics.\n");
    else if (request.method !== "GET") respond(response, 405, "text/plain", "GET expected.\n");
    else
      metrics.exposition().then(
        (text) => respond(response, 200, metrics.contentType, text),
        () => respond(response, 500, "text/plain", "The metrics could not be collected.\n"),
      );
  });
  server.listen({ port, host: "127.0.0.1" });
  await once(server, "listening");
  const address = server.address();
  return {
    url: `http://127.0.0.1:${typeof address === "object" ? address?.port : port}/metrics`,
    close: async () => {
      server.closeAllConnections();
      await new Promise((resolve) => server.close(resolve));
    },
  };
}

function respond(response: ServerResponse, status: number, type: string, text: string): void {
  response.writeHead(status, { "content-type": type, ...(status === 405 && { allow: "GET" }) }).end(text);
}
