/**
 * A baseline that implements SmallBank's transfer on etcd: three nodes, and one transaction that writes the request's
 * key and both balances if the key is new and the balances are unchanged. Arguments: the bank's bundle, the `etcd`
 * program, a data folder, the service's port, and six more ports for the nodes. The nodes exit with this process.
 */
import { openingBalances } from "./bank.ts";
import { EtcdBank } from "./etcd-bank.ts";
import { contractOf, type ServiceReply, serveOverHttp } from "./http-service.ts";
import { Programs } from "./programs.ts";

const [bundle = "", program = "", folder = "", port = "0", ...nodePorts] = process.argv.slice(2);
const nodes = [0, 1, 2].map((index) => ({
  name: `node-${index + 1}`,
  clients: `http://127.0.0.1:${nodePorts[2 * index]}`,
  peers: `http://127.0.0.1:${nodePorts[2 * index + 1]}`,
}));

const contract = contractOf(bundle);
const programs = new Programs(folder);
for (const { name, clients, peers } of nodes)
  programs.start({
    name,
    command: program,
    args: [
      ...["--name", name, "--data-dir", name, "--logger", "zap", "--log-level", "error"],
      ...["--listen-client-urls", clients, "--advertise-client-urls", clients],
      ...["--listen-peer-urls", peers, "--initial-advertise-peer-urls", peers],
      ...["--initial-cluster", nodes.map((node) => `${node.name}=${node.peers}`).join(",")],
    ],
  });

/** Requests go to the leader, which spares a step. */
const bank = await programs.ready("etcd", () => EtcdBank.atLeader(nodes.map(({ clients }) => clients)));
await bank.open(openingBalances(contract));

async function serve(operation: string, input: unknown, key: string): Promise<ServiceReply> {
  if (operation === "balance") {
    const { customer } = input as { customer: number };
    return { status: 200, body: { customer, ...(await bank.balance(customer)) } };
  }
  if (operation !== "transfer") return { status: 404, body: { title: "Only transfer and balance are served" } };
  const { from, to, amount } = input as { from: number; to: number; amount: number };
  return { status: 200, body: { from, to, amount, checking: await bank.transfer(key, from, to, amount) } };
}

serveOverHttp(contract, Number(port), serve, () => programs.stop());
