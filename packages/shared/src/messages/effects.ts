/** Control messages by which the manager and the regulators deliver effects and receive webhooks. */
import type { SystemReplyMessage, SystemRequestMessage } from "./system-requests.ts";

/** Regulator → manager: replies were released of operations that may emit these effects. */
export type EffectsEmittedMessage = {
  readonly kind: "effectsEmitted";
  readonly names: readonly string[];
  /** Counts these messages from 1 in each process. Health reports repeat it, so that a lost one is noticed. */
  readonly number: number;
};

/** Manager → regulator: the secrets that verify incoming webhooks. Only a regulator that reports `webhookSecrets` gets it. */
export type WebhookSecretsMessage = {
  readonly kind: "webhookSecrets";
  /** Random and positive. The regulator repeats it in the counter `webhookSecrets` of its health reports. */
  readonly version: number;
  /** `until` is in milliseconds since 1970, and null for the current secret. */
  readonly secrets: readonly { readonly name: string; readonly secret: string; readonly until: number | null }[];
};

export type EffectsMessage = SystemRequestMessage | SystemReplyMessage | EffectsEmittedMessage | WebhookSecretsMessage;
