import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import type { Client, Outcome } from "@redoubt/client";
import { expect, onTestFinished, test } from "vitest";
import { flood, poison, replay, smuggle, squat } from "./hostile-client.ts";

/** The parties for a vulnerable service. */
function partiesOf(answer: (operation: string) => object = () => ({})) {
  const call = async (operation: string) =>
    ({ kind: "answer", status: 200, body: {}, ...answer(operation) }) as Outcome;
  const client = { call, lookUp: call } as unknown as Client;
  return { hostile: client, victim: client, customers: { first: 1, second: 2 } };
}

async function endpointThatAnswers(...statuses: number[]) {
  const text = statuses.map((status) => `HTTP/1.1 ${status} \r\n\r\n`).join("");
  const server = createServer((socket) => socket.once("data", () => socket.end(text))).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, key: "key" };
}

test("a service that executes replays fails the drill", async () => {
  let checking = 100;
  const parties = partiesOf((operation) => ({ body: { checking: operation === "transfer" ? --checking : checking } }));
  await expect(replay(parties)).rejects.toThrow("a replayed transfer of 1 cent moved 51");
});

test("so does one whose clients share keys or see each other's requests", async () => {
  await expect(squat(partiesOf(() => ({ replayed: true })))).rejects.toThrow("the reply to another's request");
  await expect(squat(partiesOf())).rejects.toThrow("404 expected, got 200");
});

test("so does one that serves only the flood", async () => {
  await expect(flood(partiesOf(), Promise.resolve(false))).rejects.toThrow("no other client was served");
});

test("so does one that answers a smuggled request", async () => {
  await expect(smuggle(partiesOf(), await endpointThatAnswers(400, 200))).rejects.toThrow("got 400, 200");
});

test("so does one that lets the attack pass, or learns too much from it", async () => {
  await expect(poison(partiesOf(), await endpointThatAnswers(200))).rejects.toThrow("403 expected, got 200");
  const refusing = partiesOf(() => ({ status: 403 }));
  await expect(poison(refusing, await endpointThatAnswers(403))).rejects.toThrow("an honest request like the attack");
});
