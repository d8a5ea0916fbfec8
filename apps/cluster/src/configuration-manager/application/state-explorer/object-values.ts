/** Object values for the state explorer. A replica may lie, so a value is shown only when t+1 replicas return the same bytes. */
import { MASK, maskerOf } from "@redoubt/application/internal";
import { weakQuorum } from "@redoubt/protocol";
import { type Digest, hasSecretValue, parseStored, type RequestId } from "@redoubt/shared";
import { AdministrationError } from "../../api/actor.ts";
import type { ApplicationVersions } from "../versions/application-versions.ts";
import type { Degrees } from "../../replication/degrees/degrees.ts";
import type { StateLink } from "../../links/state-link.ts";
import { droppedNote, type HorizonMark } from "./horizon.ts";
import { erasureTimeOf } from "./object-versions.ts";
import type { ObjectValue } from "./types.ts";

type Masked = Pick<ObjectValue, "text" | "maskedFields">;

const ALL_MASKED: Masked = { text: JSON.stringify(MASK), maskedFields: ["whole value"] };

export interface ObjectValuesParts {
  readonly state: Pick<StateLink, "describe">;
  readonly degrees: Pick<Degrees, "statusOf">;
  readonly applications: Pick<ApplicationVersions, "overview">;
  readonly retention: { readonly horizon: HorizonMark | undefined };
}

export interface ValueRequest {
  readonly object: string;
  readonly number: number;
  /** Identifies the version: invalid versions can share a number with the verified one. */
  readonly c1: string;
  /** The request that wrote it. With it, replicas need not read the later versions. */
  readonly requestId?: RequestId | undefined;
  readonly unmask: boolean;
}

export class ObjectValues {
  readonly #parts: ObjectValuesParts;

  constructor(parts: ObjectValuesParts) {
    this.#parts = parts;
  }

  async show(request: ValueRequest): Promise<ObjectValue> {
    const { object, number, unmask } = request;
    if (hasSecretValue(object)) throw new AdministrationError("refused", "The value of a credential is never shown.");
    const { bytes, servers } = await this.#read(request);
    const { schemaVersion, text } = parseStored(bytes);
    const deleted = text === "null";
    const shown = unmask || deleted ? { text, maskedFields: [] } : await this.masked(object, text);
    return { object, number, deleted, schemaVersion, ...shown, confirmedBy: servers };
  }

  async #read({ object, number, c1, requestId }: ValueRequest): Promise<{ bytes: string; servers: string[] }> {
    const { state, degrees, retention } = this.#parts;
    const needed = weakQuorum(degrees.statusOf("state-replica").faultsToleratedByDesign);
    const numbers = { from: number, to: number, lastWriter: requestId };
    const answers = await state.describe(object, numbers, { bytesOf: c1 as Digest });
    const holders = new Map<string, string[]>();
    for (const { server, versions } of answers) {
      const bytes = versions.find((version) => version.c1 === c1 && version.number === number)?.bytes;
      if (typeof bytes === "string") holders.set(bytes, [...(holders.get(bytes) ?? []), server]);
    }
    for (const [bytes, servers] of holders) if (servers.length >= needed) return { bytes, servers };
    const held = answers.flatMap(
      ({ versions }) => versions.find((each) => each.c1 === c1 && each.number === number) ?? [],
    );
    const erased = held.flatMap((version) => erasureTimeOf(version) ?? []).sort((one, other) => one - other);
    if (erased.length >= needed)
      throw new AdministrationError(
        "not-found",
        `Version ${number} of ${object} was erased at ${new Date(erased[needed - 1] ?? 0).toISOString()}.`,
      );
    if (holders.size === 0 && answers.length >= needed)
      throw new AdministrationError(
        "not-found",
        `No replica that answers can read version ${number} of ${object}.${droppedNote(retention.horizon)}`,
      );
    const message = `Fewer than ${needed} replicas returned the same value, so it cannot be trusted.`;
    throw new AdministrationError("unavailable", message);
  }

  /** System objects copy application data, such as indexed fields and effect payloads, under other names. */
  async masked(object: string, text: string): Promise<Masked> {
    return object.startsWith("$") ? ALL_MASKED : mask(text, await this.#maskedFields(object));
  }

  /** A field stays masked if any deployed version of the application declared it sensitive or confidential. */
  async #maskedFields(object: string): Promise<ReadonlySet<string>> {
    const { versions } = await this.#parts.applications.overview();
    const types = versions.flatMap(({ objects }) => objects.filter(({ type }) => object.startsWith(`${type}/`)));
    return new Set(
      types.flatMap(({ confidentialFields, sensitiveFields = [] }) => [...confidentialFields, ...sensitiveFields]),
    );
  }
}

/** An invalid version can hold any text. What cannot be masked field by field is masked entirely. */
function mask(text: string, confidential: ReadonlySet<string>): Masked {
  const masked = new Set<string>();
  try {
    const value = maskerOf([...confidential], (field) => {
      masked.add(field);
      return MASK;
    })(JSON.parse(text));
    return { text: masked.size === 0 ? text : JSON.stringify(value), maskedFields: [...masked] };
  } catch {
    return ALL_MASKED;
  }
}
