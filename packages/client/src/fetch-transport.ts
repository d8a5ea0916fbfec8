/** The transport of browsers and other runtimes with `fetch`. */
import { ANSWER_BYTES_MAX, type HttpAnswer, type HttpRequest, type Transport, tooLarge } from "./transport.ts";
import type { ClientOptions } from "./types.ts";

export function fetchTransport({ origin }: URL, options: ClientOptions): Transport {
  for (const name of ["localAddress", "ca"] as const)
    if (options[name] !== undefined) throw new RangeError(`${name} works only in Node.js, without the option fetch`);

  async function ask({ path, ...request }: HttpRequest, signal: AbortSignal): Promise<HttpAnswer> {
    const response = await (options.fetch ?? fetch)(origin + path, { ...request, signal, redirect: "manual" });
    const headers = Object.fromEntries(response.headers);
    return { status: response.status, headers, bodyText: await readText(response) };
  }

  return {
    send(request, answered, failed) {
      const controller = new AbortController();
      ask(request, controller.signal).then(answered, failed);
      return () => controller.abort();
    },
    close: () => undefined,
  };
}

async function readText(response: Response): Promise<string> {
  const reader = response.body?.getReader();
  if (!reader) return response.text();
  const decoder = new TextDecoder();
  let text = "";
  for (let length = 0; length <= ANSWER_BYTES_MAX;) {
    const { done, value } = await reader.read();
    if (done) return text + decoder.decode();
    length += value.length;
    text += decoder.decode(value, { stream: true });
  }
  await reader.cancel();
  throw tooLarge();
}
