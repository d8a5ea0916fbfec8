/** A client that sends whatever bytes a test likes, and reads answers one by one as RFC 9112 frames them. */
import { connect, type Socket } from "node:net";

export interface RawAnswer {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
}

export class RawClient {
  readonly #socket: Socket;
  #bytes = Buffer.alloc(0);
  #isClosed = false;
  #wake: () => void = () => undefined;

  constructor(port: number) {
    this.#socket = connect({ port, host: "127.0.0.1", allowHalfOpen: true });
    this.#socket.setNoDelay(true);
    this.#socket.on("data", (bytes: Buffer) => {
      this.#bytes = Buffer.concat([this.#bytes, bytes]);
      this.#wake();
    });
    const closed = (): void => {
      this.#isClosed = true;
      this.#wake();
    };
    this.#socket.on("end", closed).on("close", closed);
    this.#socket.on("error", () => undefined);
  }

  send(bytes: string | Buffer): void {
    this.#socket.write(typeof bytes === "string" ? Buffer.from(bytes, "latin1") : bytes);
  }

  /** Resolves when the kernel has accepted all bytes. */
  sendAll(bytes: Buffer): Promise<Error | null | undefined> {
    return new Promise((resolve) => this.#socket.write(bytes, resolve));
  }

  /** Closes the sending side only. */
  end(): void {
    this.#socket.end();
  }

  close(): void {
    this.#socket.destroy();
  }

  /** The next answer, or undefined when the server closed the connection before it. */
  async read(isHead = false): Promise<RawAnswer | undefined> {
    const headEnd = await this.#find("\r\n\r\n");
    if (headEnd === undefined) return undefined;
    const [statusLine = "", ...lines] = this.#take(headEnd + 4)
      .toString("latin1")
      .trimEnd()
      .split("\r\n");
    const headers = Object.fromEntries(
      lines.map((line) => [line.slice(0, line.indexOf(":")).toLowerCase(), line.slice(line.indexOf(":") + 1).trim()]),
    );
    const length = isHead ? 0 : Number(headers["content-length"] ?? 0);
    while (this.#bytes.length < length && !this.#isClosed) await this.#more();
    return {
      status: Number(/^HTTP\/1\.1 (\d{3}) /.exec(statusLine)?.[1]),
      headers,
      body: this.#take(length).toString("utf8"),
    };
  }

  /** Everything received until the server closes the connection. */
  async readRest(): Promise<string> {
    while (!this.#isClosed) await this.#more();
    return this.#take(this.#bytes.length).toString("utf8");
  }

  async #find(text: string): Promise<number | undefined> {
    for (;;) {
      const at = this.#bytes.indexOf(text);
      if (at >= 0) return at;
      if (this.#isClosed) return undefined;
      await this.#more();
    }
  }

  #more(): Promise<void> {
    return new Promise((resolve) => {
      this.#wake = resolve;
    });
  }

  #take(count: number): Buffer {
    const taken = this.#bytes.subarray(0, count);
    this.#bytes = this.#bytes.subarray(count);
    return taken;
  }
}
