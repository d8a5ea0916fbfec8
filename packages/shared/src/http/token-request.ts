/** The request to an identity provider's token endpoint. A log-in and the test of the settings both send it through this function. */
import type { SingleSignOnSettings } from "../identity/single-sign-on.ts";

export interface TokenAnswer {
  readonly status: number;
  readonly text: string;
}

export interface TokenRequest {
  readonly client: Pick<SingleSignOnSettings, "clientId" | "secret">;
  /** `token_endpoint_auth_methods_supported` of the provider's metadata. */
  readonly methods: readonly string[] | undefined;
  /** The form fields of the grant, URL-encoded. */
  readonly grant: string;
}

type Post = (headers: Readonly<Record<string, string>>, body: string) => Promise<TokenAnswer>;

const FORM = { accept: "application/json", "content-type": "application/x-www-form-urlencoded" };

export const isClientRejected = ({ status, text }: TokenAnswer): boolean =>
  status === 401 || (status >= 400 && /"(invalid|unauthorized)_client"/.test(text));

/**
 * Tries the methods that the provider advertises, in its order, until one is not rejected: a provider often lists several and accepts
 * only the one that the client was registered with. Rejects when it advertises none that works with a client secret.
 */
export async function requestToken(request: TokenRequest, post: Post): Promise<TokenAnswer> {
  const { client, grant } = request;
  // The default of OpenID Connect Discovery, section 3.
  const methods = request.methods?.length ? [...new Set(request.methods)] : ["client_secret_basic"];
  const [id, secret] = [encodeURIComponent(client.clientId), encodeURIComponent(client.secret)];
  const attempts = methods.flatMap((method) => {
    if (method === "client_secret_post") return [() => post(FORM, `${grant}&client_id=${id}&client_secret=${secret}`)];
    if (method !== "client_secret_basic") return [];
    // RFC 6749, 2.3.1, has both parts percent-encoded, but some providers do not decode them.
    return [...new Set([`${id}:${secret}`, `${client.clientId}:${client.secret}`])].map(
      (pair) => () => post({ ...FORM, authorization: `Basic ${Buffer.from(pair).toString("base64")}` }, grant),
    );
  });
  let answer: TokenAnswer | undefined;
  for (const attempt of attempts) {
    answer = await attempt();
    if (!isClientRejected(answer)) break;
  }
  if (answer !== undefined) return answer;
  const listed = methods.join(", ").slice(0, 200);
  throw new Error(`the provider supports neither client_secret_basic nor client_secret_post, only ${listed}`);
}
