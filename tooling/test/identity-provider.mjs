/** A local identity provider for tests: the certified `oidc-provider`, which logs in whichever user a test names. */
import { generateKeyPairSync } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:http";
import Provider from "oidc-provider";

/**
 * @typedef {object} IdentityProvider
 * @property {string} issuer `http://127.0.0.1:PORT`
 * @property {{ clientId: string, secret: string }} client the console, as it is known there
 * @property {string} visitor who the next browser without a session there belongs to
 * @property {() => void} stop
 */

const client = { clientId: "redoubt", secret: "a secret of this client" };
const { privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });

/**
 * @param {string} callback the only address to which people are sent back
 * @param {Readonly<Record<string, Readonly<Record<string, unknown>>>>} people what is told of each
 * @param {"client_secret_basic" | "client_secret_post"} [method] the only client authentication that it supports
 * @returns {Promise<IdentityProvider>}
 */
export async function startIdentityProvider(callback, people, method = "client_secret_basic") {
  const http = createServer();
  http.listen(0, "127.0.0.1");
  await once(http, "listening");
  const issuer = `http://127.0.0.1:${/** @type {import("node:net").AddressInfo} */ (http.address()).port}`;
  const provider = new Provider(issuer, {
    clients: [
      {
        client_id: client.clientId,
        client_secret: client.secret,
        redirect_uris: [callback],
        grant_types: ["authorization_code"],
        token_endpoint_auth_method: method,
      },
    ],
    clientAuthMethods: [method],
    claims: { openid: ["sub"], email: ["email", "email_verified"], profile: ["name", "groups"], teams: ["teams"] },
    cookies: { keys: ["a key of this test"] },
    jwks: { keys: [/** @type {import("oidc-provider").JWK} */ (privateKey.export({ format: "jwk" }))] },
    ttl: { AccessToken: 600, Grant: 600, IdToken: 600, Interaction: 600, Session: 600 },
    pkce: { required: () => true },
    features: { devInteractions: { enabled: false } },
    findAccount: (_context, id) => ({ accountId: id, claims: () => ({ sub: id, ...people[id] }) }),
    interactions: { url: (_context, { uid }) => `/log-in/${uid}` },
    async loadExistingGrant({ oidc }) {
      const grant = new provider.Grant({ accountId: oidc.session?.accountId, clientId: client.clientId });
      grant.addOIDCScope("openid email profile teams");
      await grant.save();
      return grant;
    },
  });
  const answer = provider.callback();
  const running = { issuer, client, visitor: "", stop };
  http.on("request", (request, response) => {
    if (!request.url?.startsWith("/log-in/")) return answer(request, response);
    void provider.interactionFinished(request, response, { login: { accountId: running.visitor } });
  });
  function stop() {
    http.closeAllConnections();
    http.close();
  }
  return running;
}
