/** A login service in memory with one user, and browsers that call it. */
import { type BetterAuthPlugin, betterAuth } from "better-auth";
import { memoryAdapter } from "better-auth/adapters/memory";
import { twoFactor } from "better-auth/plugins/two-factor";
import { logInLimits, sessionOptions, withWait } from "./log-in-limits.ts";

export const origin = "http://localhost:7401";
export const password = "a long enough password";

const tables = ["user", "session", "account", "verification", "twoFactor"];

export type LogInService = Awaited<ReturnType<typeof logInService>>;

export async function logInService(email: string, ...plugins: BetterAuthPlugin[]) {
  const auth = betterAuth({
    baseURL: origin,
    secret: "a secret of this test, long enough",
    database: memoryAdapter(Object.fromEntries(tables.map((name) => [name, []]))),
    emailAndPassword: {
      enabled: true,
      autoSignIn: false,
      password: { hash: async (text) => text, verify: async (tried) => tried.hash === tried.password },
    },
    session: sessionOptions,
    rateLimit: { enabled: false },
    logger: { disabled: true },
    plugins: [twoFactor(), logInLimits, ...plugins],
  });
  await auth.api.signUpEmail({ body: { email, password, name: "Ada" } });
  /** It keeps its cookies, even beyond their expiry. A call without a body is a GET. */
  function browser() {
    const cookies = new Map<string, string>();
    return async (path: string, body?: object) => {
      const cookie = [...cookies].map(([name, value]) => `${name}=${value}`).join("; ");
      const headers = { "content-type": "application/json", origin, cookie, "x-forwarded-for": "10.0.0.1" };
      const post = body && { method: "POST", body: JSON.stringify(body) };
      const request = new Request(`${origin}/api/auth${path}`, { headers, ...post });
      const response = await withWait(await auth.handler(request));
      for (const line of response.headers.getSetCookie()) {
        const [, name = "", value = ""] = /^([^=]+)=([^;]*)/.exec(line) ?? [];
        if (value === "" || /max-age=0/i.test(line)) cookies.delete(name);
        else cookies.set(name, value);
      }
      return response.json();
    };
  }
  return { browser };
}
