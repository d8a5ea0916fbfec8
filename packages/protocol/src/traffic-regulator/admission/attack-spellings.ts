/** Finds the exact signature of an attack that handlers cannot tell from a request, although it was spelt otherwise. */

import { digestInput } from "../../digests.ts";
import type { AttributionState, MalformedSignature } from "../attribution/index.ts";
import type { BaseContext } from "../context.ts";
import { normalInputOf } from "../input-forms.ts";
import type { RequestLogs } from "../logs/index.ts";
import type { AdmittedRecord } from "../types.ts";

interface Context extends Pick<BaseContext, "application" | "dependencies"> {
  readonly attribution: Pick<AttributionState, "quarantine">;
  readonly logs: RequestLogs;
}

interface Spellings {
  readonly version: string;
  readonly revision: number;
  /** The digest of each attack's normal input, under this version. */
  readonly digests: WeakMap<MalformedSignature, string>;
  /** By operation, and then by that digest. */
  readonly signatures: ReadonlyMap<string, ReadonlyMap<string, MalformedSignature>>;
}

/** Derived from the signatures and the quarantine log, and built again when the signatures or the version change. */
export class AttackSpellings {
  #current: Spellings | undefined;

  match(regulator: Context, record: AdmittedRecord): MalformedSignature | undefined {
    const { application, attribution, dependencies } = regulator;
    if (this.#current?.version !== application.version || this.#current.revision !== attribution.quarantine.revision)
      this.#current = this.#build(regulator);
    const ofOperation = this.#current.signatures.get(record.operation);
    if (!ofOperation) return undefined;
    const normal = normalInputOf(application, record);
    return ofOperation.get(normal === record.inputText ? record.inputDigest : digestInput(dependencies.hasher, normal));
  }

  #build({ application, attribution: { quarantine }, dependencies, logs }: Context): Spellings {
    const { version } = application;
    const digests =
      this.#current?.version === version ? this.#current.digests : new WeakMap<MalformedSignature, string>();
    const signatures = new Map<string, Map<string, MalformedSignature>>();
    for (const signature of quarantine.signatures) {
      const attack = digests.has(signature) ? undefined : logs.malformed(signature.requestId);
      if (attack) digests.set(signature, digestInput(dependencies.hasher, normalInputOf(application, attack)));
      const ofOperation = signatures.get(signature.operation) ?? new Map<string, MalformedSignature>();
      signatures.set(signature.operation, ofOperation.set(digests.get(signature) ?? signature.inputDigest, signature));
    }
    return { version, revision: quarantine.revision, digests, signatures };
  }
}
