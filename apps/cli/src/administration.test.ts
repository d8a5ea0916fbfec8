import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { testFolder } from "../../../tooling/test/test-folder.test-support.ts";
import { administer, apiOf } from "./administration.ts";

/** A manager that is killed during its first request, and its successor. */
describe("a manager that crashes during a request", () => {
  let data: string;
  let manager: Server;
  let methods: (string | undefined)[];
  let keys: unknown[];

  const answer = (request: IncomingMessage, response: ServerResponse): void => {
    methods.push(request.method);
    keys.push(request.headers["idempotency-key"]);
    if (methods.length === 1) request.socket.destroy();
    else response.end(JSON.stringify([{ result: { data: { json: [] } } }]));
  };

  beforeEach(async () => {
    methods = [];
    keys = [];
    manager = createServer(answer);
    await new Promise<void>((resolve) => manager.listen(0, "127.0.0.1", resolve));
    const url = `http://127.0.0.1:${(manager.address() as AddressInfo).port}`;
    data = testFolder();
    for (const folder of ["run", "secrets"]) mkdirSync(join(data, folder));
    const endpoints = { administration: [{ server: "configuration-manager-1", url, primary: true }] };
    writeFileSync(join(data, "run", "endpoints.json"), JSON.stringify(endpoints));
    writeFileSync(join(data, "run", "node-1.json"), JSON.stringify({ pid: process.pid }));
    writeFileSync(join(data, "secrets", "admin-token"), "token");
  });
  afterEach(async () => {
    manager.closeAllConnections();
    await new Promise((resolve) => manager.close(resolve));
  });

  test("gets the query again, or its successor does", async () => {
    expect(await administer(data, ({ degrees }) => degrees.list.query())).toEqual([]);
    expect(methods).toEqual(["GET", "GET"]);
  });

  test("gets a change again under the same idempotency key, and the next change under another", async () => {
    const { degrees } = apiOf(data);
    for (const changeId of ["change-1", "change-1"]) await degrees.stop.mutate({ changeId });
    const [first, repeat, next] = keys;
    expect(methods).toEqual(["POST", "POST", "POST"]);
    expect(repeat).toBe(first);
    expect(next).not.toBe(first);
  });

  test("may have made a change that it never answered", async () => {
    rmSync(join(data, "run", "node-1.json"));
    await expect(apiOf(data).degrees.stop.mutate({ changeId: "change-1" })).rejects.toThrow("may have taken effect");
  });

  test("is not waited for when the cluster is not running", async () => {
    rmSync(join(data, "run", "node-1.json"));
    await expect(administer(data, ({ degrees }) => degrees.list.query())).rejects.toThrow(/if the cluster is stopped/);
    expect(methods).toEqual(["GET"]);
  });
});
