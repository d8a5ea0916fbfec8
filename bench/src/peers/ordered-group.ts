/**
 * A baseline that uses Byzantine state machine replication: 3f+1 replicas agree on the order of all requests (prepare
 * and commit, as in PBFT's normal case), each executes all of them sequentially, and f+1 equal replies count. It runs
 * in memory and has no view changes, so it does less than a real group and is no slower than one.
 *
 * This process serves HTTP and is the group's only client. Arguments: the application's bundle, the port, and five more
 * ports for the group.
 */
import { type ChildProcess, fork } from "node:child_process";
import { randomBytes } from "node:crypto";
import { contractOf, type ServiceReply, serveOverHttp } from "./http-service.ts";
import { OrderedLinks } from "./ordered-link.ts";

const FAULTS = 1;
const REPLICAS = 3 * FAULTS + 1;

const [bundle = "", port = "0", ...groupPorts] = process.argv.slice(2);
const ports = groupPorts.map(Number);
const secret = randomBytes(16).toString("hex");

interface Waiting {
  readonly votes: Map<string, number>;
  readonly resolve: (reply: ServiceReply) => void;
}
const waiting = new Map<number, Waiting>();
let last = 0;

const links = new OrderedLinks({ self: REPLICAS, ports, secret }, (_, message) => {
  if (message.kind !== "reply") return;
  const { id, status, body } = message;
  const request = waiting.get(id);
  if (request === undefined) return;
  const text = JSON.stringify([status, body]);
  const votes = 1 + (request.votes.get(text) ?? 0);
  request.votes.set(text, votes);
  if (votes <= FAULTS) return;
  waiting.delete(id);
  request.resolve({ status, body });
});

const replicas: ChildProcess[] = Array.from({ length: REPLICAS }, (_, self) =>
  fork(new URL(import.meta.resolve("./ordered-replica.js")), [bundle, String(self), secret, ...groupPorts]),
);
await links.open();

serveOverHttp(
  contractOf(bundle),
  Number(port),
  (operation, input) =>
    new Promise((resolve) => {
      const id = ++last;
      waiting.set(id, { votes: new Map(), resolve });
      links.send(0, { kind: "request", id, operation, input });
    }),
  async () => {
    links.close();
    for (const replica of replicas) replica.kill();
  },
);
