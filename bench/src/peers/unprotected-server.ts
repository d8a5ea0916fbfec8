/**
 * The unprotected baseline: an application's own handlers behind `node:http`, on objects in memory, in one process.
 * Arguments: the application's bundle, port, number of threads.
 */
import { contractOf, serveOverHttp } from "./http-service.ts";
import { openState } from "./unprotected-state.ts";

const [bundle = "", port = "0", threads = "0"] = process.argv.slice(2);
const contract = contractOf(bundle);
const execute = await openState(bundle, contract, Number(threads));

serveOverHttp(
  contract,
  Number(port),
  async (operation, input) => (await execute(operation, input)).reply,
  async () => undefined,
);
