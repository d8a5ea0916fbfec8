/**
 * A proxy in front of the service, as people have one: nginx with TLS where it is installed, else a few lines of Node without.
 * Both write the client's address into X-Forwarded-For, behind whatever the client has written there.
 */
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { createServer, request } from "node:http";
import { delimiter, join } from "node:path";

export interface Proxy {
  what: string;
  url: string;
  /** how to know it */
  secure?: { ca: string; servername: string };
  stop: () => Promise<unknown>;
}

const NAME = "service.example";

/** Debian keeps it where only root's shell looks. */
const find = (program: string) =>
  [...(process.env.PATH ?? "").split(delimiter), "/usr/sbin"]
    .map((folder) => join(folder, program))
    .find((path) => existsSync(path));

export async function startProxy(place: { folder: string; port: number; service: string }): Promise<Proxy> {
  const [nginx, openssl] = [find("nginx"), find("openssl")];
  return nginx && openssl ? startNginx(nginx, openssl, place) : startNode(place);
}

async function startNginx(
  nginx: string,
  openssl: string,
  { folder, port, service }: { folder: string; port: number; service: string },
) {
  mkdirSync(folder, { recursive: true });
  const subject = ["-subj", `/CN=${NAME}`, "-addext", `subjectAltName=DNS:${NAME}`];
  const files = ["-keyout", join(folder, "key.pem"), "-out", join(folder, "cert.pem"), "-days", "2"];
  execFileSync(openssl, ["req", "-x509", "-newkey", "ed25519", "-nodes", ...subject, ...files], { stdio: "ignore" });
  const temporary = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"]
    .map((name) => `${name}_temp_path ${folder}/${name};`)
    .join("\n");
  const configuration = `
daemon off;
worker_processes 1;
pid ${folder}/pid;
error_log stderr;
events { worker_connections 64; }
http {
  access_log off;
  ${temporary}
  server {
    listen 127.0.0.1:${port} ssl;
    ssl_certificate ${folder}/cert.pem;
    ssl_certificate_key ${folder}/key.pem;
    location / {
      proxy_pass ${service};
      proxy_http_version 1.1;
      proxy_set_header Connection "";
      proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for;
    }
  }
}
`;
  writeFileSync(join(folder, "nginx.conf"), configuration);
  const child = spawn(nginx, ["-p", folder, "-e", "stderr", "-c", join(folder, "nginx.conf")], {
    stdio: ["ignore", 2, 2],
  });
  return {
    what: "nginx with TLS",
    url: `https://127.0.0.1:${port}`,
    secure: { ca: readFileSync(join(folder, "cert.pem"), "utf8"), servername: NAME },
    stop: () => {
      const ended = once(child, "exit");
      child.kill("SIGTERM");
      return ended;
    },
  };
}

async function startNode({ port, service }: { port: number; service: string }) {
  const server = createServer((incoming, outgoing) => {
    const { "x-forwarded-for": told, ...headers } = incoming.headers;
    const seen = [told, incoming.socket.remoteAddress].filter((part) => part !== undefined).join(", ");
    const options = { method: incoming.method, headers: { ...headers, "x-forwarded-for": seen } };
    const onward = request(`${service}${incoming.url}`, options, (reply) => {
      outgoing.writeHead(reply.statusCode ?? 502, reply.headers);
      reply.pipe(outgoing);
    });
    onward.on("error", () => outgoing.destroy());
    incoming.pipe(onward);
  });
  server.listen(port, "127.0.0.1");
  await once(server, "listening");
  const stop = async () => {
    server.closeAllConnections();
    server.close();
  };
  return { what: "a proxy without TLS", url: `http://127.0.0.1:${port}`, stop };
}
