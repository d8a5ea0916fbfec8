/** CPU time per request of the client API's HTTP server and of `node:http`, which both echo the body. They take turns. */
import { fork } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:http";
import { CLIENT_API_LIMITS, HttpServer } from "@redoubt/cluster/bench";

const headers = { "content-type": "application/json" };
const own = new HttpServer(CLIENT_API_LIMITS, {
  onRequest: ({ body }, connection) => connection.answer({ status: 200, headers, bodyText: body.toString() }),
  onClosed: () => undefined,
  mayBePlain: () => true,
});
const builtIn = createServer((request, response) => {
  const added = { "cache-control": "no-store", "x-content-type-options": "nosniff" };
  let body = "";
  request.on("data", (chunk) => (body += chunk));
  request.on("end", () => response.writeHead(200, { ...headers, ...added, "content-length": body.length }).end(body));
}).listen(0, "127.0.0.1");
await once(builtIn, "listening");
const ports = [await own.listen("127.0.0.1", 0), /** @type {{ port: number }} */ (builtIn.address()).port];
const generator = fork(new URL("load-generator.mjs", import.meta.url));

// Round 0 warms up.
for (let round = 0; round <= 5; round++) {
  const microseconds = [];
  for (const port of ports) {
    const before = process.cpuUsage();
    const load = { callers: 32, seconds: 2, workload: "balance", options: { customers: 1_000 } };
    generator.send({ url: `http://127.0.0.1:${port}`, key: "k".repeat(43), ...load });
    const [{ requests, wrong, failure }] = await once(generator, "message");
    if (failure || wrong.length > 0) throw new Error(failure ?? wrong[0]);
    const { user, system } = process.cpuUsage(before);
    microseconds.push((user + system) / requests);
  }
  const [ours = 0, theirs = 0] = microseconds;
  const line = `own ${ours.toFixed(1)} µs, node:http ${theirs.toFixed(1)} µs, ratio ${(ours / theirs).toFixed(2)}\n`;
  if (round > 0) process.stdout.write(line);
}
process.exit(0);
