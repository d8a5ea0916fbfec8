/**
 * The unchecked baseline: the request path with no processing. A request goes from an HTTP listener to an executor, to
 * three replicas that sync the change to disk, and back. There are no tickets, checksums, tests, masters, request logs,
 * confinement or encryption. It stops no intruder, and shows what a cluster would cost if all of those were free.
 *
 * This process is the listener. Arguments: the application's bundle, a folder, the number of threads, the port, and
 * five more ports for the links.
 */
import { fork } from "node:child_process";
import { randomBytes } from "node:crypto";
import { type BareMessage, ENTRY, EXECUTOR, REPLICAS } from "./bare-messages.ts";
import { contractOf, type ServiceReply, serveOverHttp } from "./http-service.ts";
import { OrderedLinks } from "./ordered-link.ts";

const [bundle = "", folder = "", threads = "0", port = "0", ...ports] = process.argv.slice(2);
const secret = randomBytes(16).toString("hex");
const waiting = new Map<number, { answers: number; readonly resolve: (reply: ServiceReply) => void }>();
let last = 0;

const links = new OrderedLinks<BareMessage>({ self: ENTRY, ports: ports.map(Number), secret }, (_, message) => {
  const request = waiting.get(message.id);
  if (message.kind !== "answer" || request === undefined || ++request.answers < REPLICAS.length) return;
  waiting.delete(message.id);
  request.resolve(message.reply);
});
await Promise.all(
  [EXECUTOR, ...REPLICAS].map((self) => {
    const station = fork(new URL(import.meta.resolve("./bare-station.js")), [
      bundle,
      folder,
      threads,
      String(self),
      secret,
      ...ports,
    ]);
    station.once("exit", () => process.exit(1));
    return new Promise((ready) => station.once("message", ready));
  }),
);
await links.open();

serveOverHttp(
  contractOf(bundle),
  Number(port),
  (operation, input) =>
    new Promise((resolve) => {
      const id = ++last;
      waiting.set(id, { answers: 0, resolve });
      links.send(EXECUTOR, { kind: "request", id, operation, input });
    }),
  async () => links.close(),
);
