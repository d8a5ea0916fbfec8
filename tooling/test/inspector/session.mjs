/** A client of Node's inspector. It needs a program of its own, because Node.js 20 has WebSocket only with `--experimental-websocket`. */
import { once } from "node:events";

/** Frees the inspector's port for the next process. The call waits until this connection is closed. */
const CLOSE = 'void setImmediate(() => process.getBuiltinModule("node:inspector").close())';

/**
 * Prints the value of the expression as JSON, and exits.
 * @param {string} url of the inspector
 * @param {string} expression
 * @param {string[]} [methods] of the inspector's protocol, which are called first
 */
export async function printEvaluated(url, expression, methods = []) {
  const socket = new WebSocket(url);
  await once(socket, "open");
  let id = 0;
  /** @param {string} method @param {object} [params] */
  const post = async (method, params) => {
    socket.send(JSON.stringify({ id: ++id, method, params }));
    const [{ data }] = await once(socket, "message");
    return data;
  };
  for (const method of methods) await post(method);
  const data = await post("Runtime.evaluate", { expression, awaitPromise: true, returnByValue: true });
  const { result } = JSON.parse(data);
  if (result?.result.value === undefined) throw new Error(`the expression has no value: ${data}`);
  await Promise.race([post("Runtime.evaluate", { expression: CLOSE }), once(socket, "close")]);
  process.stdout.write(JSON.stringify(result.result.value), () => process.exit());
}
