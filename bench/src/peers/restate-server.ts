/**
 * A baseline that implements SmallBank's transfer on Restate: one virtual object per account withdraws the money and
 * forwards it in a message that is delivered once. Restate handles the request's idempotency key. Clients call Restate,
 * which calls this process. Arguments: the bank's bundle, the `restate-server` program, a folder with its SDK, a data
 * folder, and four ports: for clients, administration, other Restate servers, and this process. Restate exits with this
 * process.
 */
import { Console } from "node:console";
import { once } from "node:events";
import { createServer, type Http2ServerRequest, type Http2ServerResponse } from "node:http2";
import { createRequire } from "node:module";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { type Balance, openingBalances } from "./bank.ts";
import { contractOf } from "./http-service.ts";
import { Programs } from "./programs.ts";

const [bundle = "", program = "", sdkFolder = "", folder = "", ...ports] = process.argv.slice(2);
const [clientsPort = "", administrationPort = "", serversPort = "", servicePort = ""] = ports;
const clients = `http://127.0.0.1:${clientsPort}`;

const ANSWER_MS = 10_000;

/** What is used of the SDK, which only a measurement installs. */
interface AccountContext {
  readonly key: string;
  get(name: "balance"): Promise<Balance | null>;
  set(name: "balance", value: Balance): void;
  objectSendClient(object: { readonly name: string }, key: string): { deposit(amount: number): void };
}
interface Sdk {
  readonly TerminalError: new (message: string, options: { errorCode: number }) => Error;
  object(definition: { name: string; handlers: Record<string, (context: AccountContext, input: never) => unknown> }): {
    readonly name: string;
  };
  createEndpointHandler(options: {
    services: unknown[];
  }): (request: Http2ServerRequest, response: Http2ServerResponse) => void;
}

// Standard output is for whoever started this process. Errors of the SDK go to the other one, and nothing less than an error.
const ignore = () => undefined;
globalThis.console = Object.assign(new Console(process.stderr), { info: ignore, warn: ignore });

const sdkFile = createRequire(join(sdkFolder, "package.json")).resolve("@restatedev/restate-sdk");
const { TerminalError, object, createEndpointHandler } = (await import(pathToFileURL(sdkFile).href)) as Sdk;
const opening = openingBalances(contractOf(bundle));

const balanceOf = async (context: AccountContext): Promise<Balance> => {
  const balance = (await context.get("balance")) ?? opening.get(Number(context.key));
  if (balance === undefined) throw new TerminalError(`no account ${context.key}`, { errorCode: 404 });
  return balance;
};

const account = object({
  name: "account",
  handlers: {
    async transfer(context, { from, to, amount }: { from: number; to: number; amount: number }) {
      const balance = await balanceOf(context);
      const checking = balance.checking - amount;
      if (checking < 0) throw new TerminalError(`account ${from} has too little`, { errorCode: 409 });
      context.set("balance", { ...balance, checking });
      context.objectSendClient({ name: "account" }, String(to)).deposit(amount);
      return { from, to, amount, checking };
    },
    async deposit(context, amount: number) {
      const balance = await balanceOf(context);
      context.set("balance", { ...balance, checking: balance.checking + amount });
    },
    async balance(context) {
      return { customer: Number(context.key), ...(await balanceOf(context)) };
    },
  },
});

const endpoint = createServer(createEndpointHandler({ services: [account] }));
endpoint.listen({ host: "127.0.0.1", port: Number(servicePort) });
await once(endpoint, "listening");

const programs = new Programs(folder);
programs.start({
  name: "restate",
  command: program,
  args: ["--no-logo", "--node-name", "restate", "--base-dir", join(folder, "data")],
  environment: {
    RESTATE_LISTEN_MODE: "tcp",
    RESTATE_BIND_IP: "127.0.0.1",
    RESTATE_ADVERTISED_HOST: "127.0.0.1",
    RESTATE_BIND_PORT: serversPort,
    RESTATE_INGRESS__BIND_PORT: clientsPort,
    RESTATE_ADMIN__BIND_PORT: administrationPort,
    // Two a core: the 24 it has by default cost a third more on two.
    RESTATE_DEFAULT_NUM_PARTITIONS: String(2 * availableParallelism()),
    RESTATE_DISABLE_TELEMETRY: "true",
    RESTATE_LOG_FILTER: "warn",
  },
});

async function post(url: string, body: object): Promise<string> {
  const headers = { "content-type": "application/json" };
  const signal = AbortSignal.timeout(ANSWER_MS);
  const answer = await fetch(url, { method: "POST", headers, body: JSON.stringify(body), signal });
  if (!answer.ok) throw new Error(`${url} answers ${answer.status}: ${(await answer.text()).slice(0, 500)}`);
  return answer.text();
}

await programs.ready("restate", () =>
  post(`http://127.0.0.1:${administrationPort}/deployments`, { uri: `http://127.0.0.1:${servicePort}` }),
);
await programs.ready("restate", () => post(`${clients}/account/1/balance`, {}));
process.stdout.write(
  `${JSON.stringify({
    url: clients,
    pid: process.pid,
    paths: { transfer: "/account/{from}/transfer", balance: "/account/{customer}/balance" },
  })}\n`,
);
process.stdin.resume().once("close", () => void programs.stop().finally(() => process.exit(0)));
