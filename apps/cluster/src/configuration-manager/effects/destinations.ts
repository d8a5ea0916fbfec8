/** Where effects go, by effect name. Only the operator sets this; it is kept among the cluster's secrets. */
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import type { WebhookSecretsMessage } from "@redoubt/shared";
import { z } from "zod";
import { AdministrationError } from "../api/actor.ts";
import { SecretSettings } from "../storage/secret-settings.ts";
import type { EffectDestination } from "./types.ts";

const FILE = "effects.json";
/** After a rotation webhooks also carry a signature by the previous secret for this long. */
const PREVIOUS_SECRET_MS = 24 * 3_600_000;

const secret = z.string().regex(/^whsec_[A-Za-z0-9+/]{32,}={0,2}$/, "expected whsec_ and at least 24 bytes in base64");
const webhookSchema = z.object({
  kind: z.literal("webhook"),
  url: z.url({ protocol: /^https?$/ }),
  secret,
  previous: z.object({ secret, until: z.number() }).optional(),
});
const mailSchema = z.object({ kind: z.literal("mail"), from: z.string().nullable(), domains: z.array(z.string()) });
const callSchema = z.object({
  kind: z.literal("call"),
  url: z.url({ protocol: /^https?$/ }),
  credential: z.object({ header: z.string(), value: z.string() }).nullable(),
  timeoutSeconds: z.number(),
});
const incomingSchema = z.object({
  kind: z.literal("incoming"),
  secret: z.string().min(1),
  previous: z.object({ secret: z.string().min(1), until: z.number() }).optional(),
});
const fileSchema = z.record(
  z.string(),
  z.discriminatedUnion("kind", [webhookSchema, mailSchema, callSchema, incomingSchema]),
);

export type WebhookDestination = z.infer<typeof webhookSchema>;
export type MailDestination = z.infer<typeof mailSchema>;
export type CallDestination = z.infer<typeof callSchema>;
export type Destination = z.infer<typeof fileSchema>[string];

export class Destinations {
  readonly #file: SecretSettings<Record<string, Destination>>;

  constructor(secretsFolder: string) {
    this.#file = new SecretSettings(join(secretsFolder, FILE), fileSchema);
  }

  of(name: string): Destination | undefined {
    return this.#read().get(name);
  }

  /** Without the secret, and without the URL's path and query, which may hold a token. */
  show(name: string): EffectDestination | null {
    const destination = this.of(name);
    if (destination === undefined || destination.kind === "mail") return destination ?? null;
    if (destination.kind === "incoming") {
      const until = destination.previous?.until ?? 0;
      return { kind: "incoming", previousUntil: until > Date.now() ? new Date(until).toISOString() : null };
    }
    const { origin } = new URL(destination.url);
    if (destination.kind === "webhook") return { kind: "webhook", origin };
    const { credential, timeoutSeconds } = destination;
    return { kind: "call", origin, credentialHeader: credential?.header ?? null, timeoutSeconds };
  }

  get incomingSecrets(): WebhookSecretsMessage["secrets"] {
    return [...this.#read()].flatMap(([name, each]) => {
      if (each.kind !== "incoming") return [];
      return [{ name, secret: each.secret, until: null }, ...(each.previous ? [{ name, ...each.previous }] : [])];
    });
  }

  /** The secret that it replaces stays valid for `overlapMs`. Setting the same secret again can only shorten that time. */
  setIncoming(name: string, secret: string, overlapMs: number): void {
    const stored = this.of(name);
    const before = stored?.kind === "incoming" ? stored : undefined;
    const old = before?.secret === secret ? before.previous : before && { secret: before.secret, until: Infinity };
    const previous = old && overlapMs > 0 && { secret: old.secret, until: Math.min(old.until, Date.now() + overlapMs) };
    this.set(name, { kind: "incoming", secret, ...(previous && { previous }) });
  }

  /** Returns the signing secret if it is new. A change of the URL keeps it. */
  setWebhook(name: string, url: string): string | null {
    const before = this.of(name);
    const isKept = before?.kind === "webhook";
    const destination = isKept ? { ...before, url } : ({ kind: "webhook", url, secret: newSecret() } as const);
    this.set(name, destination);
    return isKept ? null : destination.secret;
  }

  rotateSecret(name: string): string {
    const before = this.of(name);
    if (before?.kind !== "webhook")
      throw new AdministrationError("not-found", `No webhook destination is configured for ${name}.`, "name");
    const previous = { secret: before.secret, until: Date.now() + PREVIOUS_SECRET_MS };
    const destination = { ...before, secret: newSecret(), previous };
    this.set(name, destination);
    return destination.secret;
  }

  set(name: string, destination: Destination | undefined): void {
    const all = this.#read();
    if (destination) all.set(name, destination);
    else all.delete(name);
    try {
      this.#file.write(Object.fromEntries(all));
    } catch (error) {
      throw new AdministrationError("unavailable", `The destination was not saved: ${(error as Error).message}`);
    }
  }

  #read(): Map<string, Destination> {
    const read = this.#file.read() ?? {};
    if (typeof read === "string") throw new AdministrationError("refused", `secrets/${FILE} is invalid: ${read}`);
    return new Map(Object.entries(read));
  }
}

const newSecret = (): string => `whsec_${randomBytes(32).toString("base64")}`;
