/**
 * Sends requests to a remote cluster. Only the primary manager listens, so the addresses are tried in turn until one
 * answers or a failover has had time to finish. A change is repeated like a query, because it carries an idempotency key.
 * Redirects are never followed: they would take the token elsewhere.
 */
import { setTimeout as pause } from "node:timers/promises";
import { request as plainRequest } from "node:http";
import { request as tlsRequest } from "node:https";
import { Readable } from "node:stream";
import { CommandFailure } from "../failure.ts";

const CONNECT_LIMIT_MS = 3_000;
const SILENCE_LIMIT_MS = 60_000;
const FAILOVER_MS = 15_000;
const RETRY_MS = 250;

export interface Call {
  readonly method?: string | undefined;
  readonly headers?: Readonly<Record<string, string>> | undefined;
  readonly body?: string | undefined;
}

export const UNCONFIRMED = "The command may have taken effect; check before repeating it";

const UNTRUSTED =
  "its certificate is not from a trusted authority; pass the authority's certificate with --ca-file (the cluster's own is ca/certificate.pem in the manager's data folder); see docs/operate/remote.md#the-command-line";

/** Failures that waiting does not cure, by error code. */
const LASTING: Readonly<Record<string, string>> = {
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: UNTRUSTED,
  UNABLE_TO_GET_ISSUER_CERT: UNTRUSTED,
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: UNTRUSTED,
  DEPTH_ZERO_SELF_SIGNED_CERT: UNTRUSTED,
  SELF_SIGNED_CERT_IN_CHAIN: UNTRUSTED,
  CERT_SIGNATURE_FAILURE: UNTRUSTED,
  CERT_HAS_EXPIRED: "its certificate has expired, or this machine's clock is wrong",
  CERT_NOT_YET_VALID: "its certificate is not valid yet, or this machine's clock is wrong",
  EPROTO:
    "it does not speak TLS; the HTTPS port is the port base + 97, opened by redoubt up --admin-address (see docs/operate/remote.md)",
  ENOTFOUND: "its host name is unknown",
};

const TEMPORARY: Readonly<Record<string, string>> = {
  ECONNREFUSED: "the connection was refused; is the cluster running, and was it started with --admin-address?",
  ETIMEDOUT: "it did not answer in time",
};

interface Failed {
  readonly cause: string;
  readonly isLasting: boolean;
  /** The request may have reached the manager. */
  readonly wasSent: boolean;
}

export class RemoteTransport {
  #origins: readonly string[];
  readonly #authority: string | undefined;
  readonly #failoverMs: number;

  constructor(origins: readonly string[], authority: string | undefined, failoverMs = FAILOVER_MS) {
    this.#origins = origins;
    this.#authority = authority;
    this.#failoverMs = failoverMs;
  }

  /** Rejects with a CommandFailure that names the cause for each address. */
  async send(path: string, call: Call): Promise<Response> {
    const limit = performance.now() + this.#failoverMs;
    for (let isUnconfirmed = false; ;) {
      const failures: [string, Failed][] = [];
      for (const origin of this.#origins) {
        const result = await sendOnce(`${origin}${path}`, call, this.#authority);
        if (result instanceof Response) {
          this.#origins = [origin, ...this.#origins.filter((other) => other !== origin)];
          return result;
        }
        isUnconfirmed ||= result.wasSent && call.method === "POST";
        failures.push([origin, result]);
      }
      if (performance.now() > limit || failures.every(([, { isLasting }]) => isLasting)) {
        const causes = failures.map(([origin, { cause }]) => `cannot use ${origin}: ${cause}`);
        throw new CommandFailure([...causes, ...(isUnconfirmed ? [UNCONFIRMED] : [])].join("\n"));
      }
      await pause(RETRY_MS);
    }
  }
}

function sendOnce(url: string, { method = "GET", headers, body }: Call, ca?: string): Promise<Response | Failed> {
  const isTls = url.startsWith("https:");
  // Explicit, so that NODE_TLS_REJECT_UNAUTHORIZED cannot hand the token to an unverified server.
  const options = { method, headers, ca, rejectUnauthorized: true, agent: false };
  return new Promise((resolve) => {
    let wasSent = false;
    const request = (isTls ? tlsRequest : plainRequest)(url, options, (answer) => {
      const { statusCode: status = 0 } = answer;
      const isOurs = /^application\/(json|gzip)/.test(answer.headers["content-type"] ?? "");
      if (isOurs && status >= 200 && status <= 599 && ![204, 205, 304].includes(status))
        return resolve(new Response(Readable.toWeb(answer) as ReadableStream, { status }));
      request.destroy();
      const isLasting = status < 500;
      const cause = `it answered with status ${status}${isLasting ? ", and is not a cluster's administration port" : ""}`;
      resolve({ cause, isLasting, wasSent: !isLasting });
    });
    const giveUp = (): void => void request.destroy(Object.assign(new Error("timeout"), { code: "ETIMEDOUT" }));
    const connecting = setTimeout(giveUp, CONNECT_LIMIT_MS);
    request.once("close", () => clearTimeout(connecting));
    request.once("socket", (socket) => {
      // A handshake on a busy manager may take longer than a connection to a live host.
      socket.once("connect", () => clearTimeout(connecting));
      socket.once(isTls ? "secureConnect" : "connect", () => {
        wasSent = true;
      });
    });
    request.setTimeout(SILENCE_LIMIT_MS, giveUp);
    request.on("error", (error) => resolve({ ...describe(error), wasSent }));
    request.end(body);
  });
}

function describe(error: NodeJS.ErrnoException & { cert?: { subjectaltname?: string } }): Omit<Failed, "wasSent"> {
  const { code = "", message, cert } = error;
  if (code === "ERR_TLS_CERT_ALTNAME_INVALID") {
    const names = cert?.subjectaltname?.replace(/DNS:|IP Address:/g, "") ?? "no host name";
    const cause = `its certificate is for other names (${names}); use one of them, or add this one with redoubt up --admin-name (see docs/operate/remote.md#the-command-line)`;
    return { cause, isLasting: true };
  }
  const lasting = LASTING[code];
  return { cause: lasting ?? TEMPORARY[code] ?? (message || code), isLasting: lasting !== undefined };
}
