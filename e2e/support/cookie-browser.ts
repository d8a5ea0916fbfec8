/** One browser at the console's log-in service: it keeps its cookies. */
import type { Json } from "../harness/http.ts";
export class Browser {
  #cookies: Map<string, string> = new Map();
  #url;

  constructor(url: () => string) {
    this.#url = url;
  }

  /** @param body GET without one */
  async ask(path: string, body?: object): Promise<{ status: number; json: Json }> {
    const response = await fetch(`${this.#url()}/api/${path}`, {
      method: body === undefined ? "GET" : "POST",
      headers: {
        "content-type": "application/json",
        origin: this.#url(),
        cookie: [...this.#cookies].map((cookie) => cookie.join("=")).join("; "),
      },
      ...(body === undefined ? {} : { body: JSON.stringify(body) }),
    });
    for (const cookie of response.headers.getSetCookie()) {
      const [, name = "", value = ""] = /^([^=]+)=([^;]*)/.exec(cookie) ?? [];
      this.#cookies.set(name, value);
    }
    return { status: response.status, json: await response.json().catch(() => null) };
  }
}
