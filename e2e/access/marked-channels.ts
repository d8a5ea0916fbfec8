/** Alert channels with marked secrets and addresses, whose receivers fail and quote them. */
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import type { Cluster } from "../harness/cluster.ts";
import type { Caller } from "../harness/http.ts";
import { until } from "../harness/wait.ts";
import { ask } from "./every-read.ts";

const LIMIT_MS = 120_000;

/** Only their owner may see these. */
export const CHANNEL_SECRETS = {
  path: "wvpathtokenmark",
  query: "wvquerytokenmark",
  password: "wvpasswordmark",
  slack: "wvslacktokenmark",
  header: "wvheadertokenmark",
  heartbeat: "wvheartbeatmark",
};
/** Administrators may see these too, but not in the audit log. */
export const CHANNEL_ADDRESSES = { mail: "wvcolleaguemark", number: "554471902", gateway: "wvgatewaykeymark" };

/** The cluster's mail server must refuse mail. Resolves when every channel has failed, and two of them have an incident. */
export async function plantChannels({ api }: Cluster, manager: Caller): Promise<void> {
  const { path, query, password, slack, header, heartbeat } = CHANNEL_SECRETS;
  const { mail, number, gateway } = CHANNEL_ADDRESSES;
  const codes: string[] = [];
  const server = createServer(async (request, response) => {
    const body = Buffer.concat(await request.toArray()).toString();
    const code = request.url?.startsWith("/hook") && /code is (\d+)/.exec(body)?.[1];
    if (code) codes.push(code);
    response.writeHead(code ? 200 : 410).end(`${request.url} ${request.url?.startsWith("/sms") ? body : ""}`);
  });
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  const host = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const body = `to={to}&text={text}&key=${gateway}`;
  await api.senders.setSms.mutate({ url: `http://${host}/sms?key=${gateway}`, body, header: `X-Key: ${header}` });
  await api.monitoring.setHeartbeat.mutate({ address: `http://${host}/${heartbeat}/ping`, intervalSeconds: 3_600 });
  const owner = { ...manager, key: (await api.tokens.create.mutate({ name: "colleague", role: "viewer" })).token };
  const add = async (channel: string, address: string): Promise<string> =>
    (await ask(owner, "subscriptions.add", { channel, address, minimumSeverity: "critical" })).value.subscriptionId;
  await add("email", `${mail}@example.org`);
  await add("sms", `+999${number}`);
  for (const [channel, address] of [
    ["webhook", `http://ada:${password}@${host}/hook/${path}?token=${query}`],
    ["slack", `http://${host}/hook/${slack}`],
  ] as const) {
    const subscriptionId = await add(channel, address);
    await ask(owner, "subscriptions.verify", {
      subscriptionId,
      code: await until("the code", LIMIT_MS, () => codes.pop()),
    });
    await ask(owner, "subscriptions.testSend", { subscriptionId });
  }
  const haveFailed = async (): Promise<boolean> => {
    const deliveries = await api.subscriptions.deliveries.query({ limit: 100 });
    const failed = new Set(
      deliveries.flatMap(({ channel, attempts }) => (attempts.some(({ ok }) => !ok) ? [channel] : [])),
    );
    const warned = deliveries.filter(({ subject, state }) => subject.includes("do not reach") && state === "sent");
    return failed.size === 4 && warned.length === 2;
  };
  await until("the failures", LIMIT_MS, haveFailed, 500);
}
