import { expect, test } from "vitest";
import { Clients } from "./clients.ts";

function clientsWith(readLog: () => Promise<unknown>): Clients {
  const store = { clients: { revoke: async () => true, list: async () => [] } };
  const database = { answering: (work: (given: typeof store) => unknown) => work(store) };
  const parts = [database, { setClients: () => undefined, readLog }, {}, {}];
  return new Clients(...(parts as unknown as ConstructorParameters<typeof Clients>));
}

test("a revocation succeeds only if the regulator has confirmed it", async () => {
  await expect(clientsWith(async () => []).revoke("partner")).resolves.toBeUndefined();
  const cutOff = clientsWith(() => Promise.reject(new Error("no answer")));
  await expect(cutOff.revoke("partner")).rejects.toThrow(/is saved, but .* may accept the key/);
});
