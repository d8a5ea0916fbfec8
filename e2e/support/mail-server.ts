/** As much of a mail server as one sender needs: takes every mail, and keeps it as it came. */
import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { createInterface } from "node:readline";
import type { Cluster } from "../harness/cluster.ts";

export interface StandInMailServer {
  readonly port: number;
  /** Headers and text, oldest first. */
  readonly mails: readonly string[];
  /** True: what is taken from now on is kept, and its sender gets no answer. */
  isSilent: boolean;
  close(): Promise<void>;
}

export async function openMailServer(port = 0): Promise<StandInMailServer> {
  const mails: string[] = [];
  const sockets = new Set<Socket>();
  const server = createServer((socket) => {
    sockets.add(socket);
    socket.on("error", () => undefined);
    let mail: string[] | undefined;
    const say = (reply: string) => socket.write(`${reply}\r\n`);
    // The interface repeats the socket's errors.
    const lines = createInterface(socket).on("error", () => undefined);
    lines.on("line", (line) => {
      if (mail === undefined) {
        const isData = /^data$/i.test(line);
        if (isData) mail = [];
        say(isData ? "354 go on" : /^quit$/i.test(line) ? "221 bye" : "250 ok");
      } else if (line === ".") {
        mails.push(mail.join("\n"));
        mail = undefined;
        if (!taken.isSilent) say("250 taken");
      } else mail.push(line);
    });
    say("220 a test");
  });
  server.listen(port, "127.0.0.1");
  await once(server, "listening");
  const taken: StandInMailServer = {
    port: (server.address() as AddressInfo).port,
    mails,
    isSilent: false,
    async close() {
      const closed = once(server, "close");
      server.close();
      for (const socket of sockets) socket.destroy();
      await closed;
    },
  };
  return taken;
}

/** Configures a mail server on a local port, as the Alerts page does. */
export function setMailServer({ api }: Cluster, port: number, from = "redoubt@example.org") {
  return api.senders.setMail.mutate({
    host: "127.0.0.1",
    port,
    security: "offered",
    from,
    user: null,
    authorityPem: null,
  });
}
