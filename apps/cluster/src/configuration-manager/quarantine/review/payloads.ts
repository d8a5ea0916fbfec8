/** The payloads of quarantined requests: who else sent one, and which of its fields got it stopped. */
import { type ContractJson, maskedInputNames, operationOf } from "@redoubt/application/internal";
import type { QuarantineBrief } from "@redoubt/database";
import { isDecided, quarantineStates, REVIEW_REQUESTS_MAX, type RequestId, undecidedStates } from "@redoubt/shared";
import { AdministrationError } from "../../api/actor.ts";
import type { ApplicationVersions } from "../../application/versions/application-versions.ts";
import type { BaseParts } from "../../links/base-parts.ts";
import type { Signatures } from "../signatures/signatures.ts";
import { maskedInput, maskPayload } from "./quarantine-payload.ts";
import { fieldsRead, formatPayload, locateGuilty, markGuiltyFields, type Reduced } from "./reduced-attack.ts";
import type { QuarantinePayload } from "./types.ts";

const RULE_CHANGES_MAX = 100;
const DECIDED = quarantineStates.filter(isDecided);

export const notFound = (): AdministrationError =>
  new AdministrationError("not-found", "No quarantined request has this id.", "requestId");

interface PayloadParts extends BaseParts<"database"> {
  readonly contract: ContractJson;
  readonly applications: ApplicationVersions;
  readonly signatures: Signatures;
}

export class Payloads {
  readonly #parts: PayloadParts;

  constructor(parts: PayloadParts) {
    this.#parts = parts;
  }

  /** The requests with this payload, oldest first. */
  async same(row: QuarantineBrief): Promise<QuarantineBrief[]> {
    const { payloadKey } = row;
    const found = await this.#parts.database.answering((store) =>
      Promise.all(
        [undecidedStates, DECIDED].map((states) =>
          store.quarantine.oldest({ payloadKey, states, limit: REVIEW_REQUESTS_MAX }),
        ),
      ),
    );
    const others = found.flat().filter(({ requestId }) => requestId !== row.requestId);
    return [row, ...others].slice(0, REVIEW_REQUESTS_MAX).sort((one, other) => one.at.getTime() - other.at.getTime());
  }

  async show({ requestId, unmask }: { requestId: string; unmask: boolean }): Promise<QuarantinePayload> {
    const [row, payload] = await this.#parts.database.answering(({ quarantine }) =>
      Promise.all([quarantine.get(requestId), quarantine.payload(requestId)]),
    );
    if (!row) throw notFound();
    if (!payload) throw new AdministrationError("not-found", "Retention has erased its payload.", "requestId");
    const { contract, applications } = this.#parts;
    const text = Buffer.from(payload).toString("utf8");
    const confidential = unmask ? new Set<string>() : maskedInputNames(applications.contracts, row.operation);
    const [learned, expression] = await Promise.all([this.#learned(row), this.#ruleOf(row)]);
    const input = maskedInput(confidential, text);
    const triggers = [
      ...(learned ? locateGuilty(learned, input, operationOf(contract, row.operation)?.input) : []),
      ...fieldsRead(expression).map((pointer) => ({ pointer, reason: `the rule "${row.check}" reads it` })),
    ];
    const shown = maskPayload(confidential, requestId, text, unmask);
    return {
      ...shown,
      reduced: learned && markGuiltyFields(learned, confidential),
      formatted: formatPayload(input, triggers, confidential),
    };
  }

  async offendingFields(row: QuarantineBrief): Promise<string[]> {
    const [learned, expression] = await Promise.all([this.#learned(row), this.#ruleOf(row)]);
    const pointers = [...(learned?.guilty.map(({ pointer }) => pointer) ?? []), ...fieldsRead(expression)];
    return [...new Set(pointers)].filter(Boolean).map((pointer) => pointer.slice(1).replaceAll("/", "."));
  }

  /** The first request with this payload is the one that was learned from. The payload stays readable without it. */
  async #learned(row: QuarantineBrief): Promise<Reduced | null> {
    const [first = row] = await this.same(row);
    try {
      const { reducedInput = null, guilty = [] } =
        (await this.#parts.signatures.learning(first.requestId as RequestId)) ?? {};
      return reducedInput === null ? null : { reducedInput, guilty };
    } catch (error) {
      if (error instanceof AdministrationError) return null;
      throw error;
    }
  }

  /** The expression that the rule had when it stopped the request; otherwise empty. */
  async #ruleOf({ reason, check, at }: QuarantineBrief): Promise<string> {
    if (reason !== "rule") return "";
    const changes = await this.#parts.database.answering((store) => store.rules.history(check, RULE_CHANGES_MAX));
    const { expression } = (changes.find((change) => change.at <= at)?.definition ?? {}) as { expression?: unknown };
    return typeof expression === "string" ? expression : "";
  }
}
