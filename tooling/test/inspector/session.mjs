/** A client of Node's inspector. */
import { once } from "node:events";

export const INSPECTOR_LIMIT_MS = 30_000;
/** Closes the connection, and frees the inspector's port for the next process. */
const CLOSE = 'void setImmediate(() => process.getBuiltinModule("node:inspector").close())';

/**
 * Returns the value of the expression in the inspected process.
 * @param {string} url of the inspector
 * @param {string} expression
 * @param {string[]} [methods] of the inspector's protocol, which are called first
 */
export async function evaluate(url, expression, methods = []) {
  const socket = new WebSocket(url);
  const signal = AbortSignal.timeout(INSPECTOR_LIMIT_MS);
  await once(socket, "open", { signal });
  let id = 0;
  /** @param {string} method @param {object} [params] */
  const post = async (method, params) => {
    socket.send(JSON.stringify({ id: ++id, method, params }));
    const [{ data }] = await once(socket, "message", { signal });
    return data;
  };
  for (const method of methods) await post(method);
  const data = await post("Runtime.evaluate", { expression, awaitPromise: true, returnByValue: true });
  const { result } = JSON.parse(data);
  if (result?.result.value === undefined) throw new Error(`the expression has no value: ${data}`);
  // Only the inspected process closes the connection, because Node.js can crash if both ends close it at once.
  socket.send(JSON.stringify({ id: ++id, method: "Runtime.evaluate", params: { expression: CLOSE } }));
  await once(socket, "close", { signal });
  return result.result.value;
}
