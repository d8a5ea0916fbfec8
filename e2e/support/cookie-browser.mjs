/** One browser at the console's log-in service: it keeps its cookies. */
export class Browser {
  /** @type {Map<string, string>} */
  #cookies = new Map();
  #url;

  /** @param {() => string} url */
  constructor(url) {
    this.#url = url;
  }

  /**
   * @param {string} path
   * @param {object} [body] GET without one
   * @returns {Promise<{ status: number, json: any }>}
   */
  async ask(path, body) {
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
