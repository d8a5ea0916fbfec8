/** A request is hashed, stored and executed as it was sent. Screening and probing use these other forms of its input. */
import type { AdmittedRecord, RegulatedApplication } from "./types.ts";

/** The input as handlers see it. Rules and signatures match this, or a capital letter or a blank would evade them. */
export const normalInputOf = (
  application: Pick<RegulatedApplication, "normaliseInput">,
  { operation, inputText }: Pick<AdmittedRecord, "operation" | "inputText">,
): string => application.normaliseInput?.(operation, inputText) ?? inputText;

/** The normal input with dummies for its secrets. A dry run can use it as any caller. */
export function probeInputOf(application: RegulatedApplication, operation: string, inputText: string): string {
  const normal = normalInputOf(application, { operation, inputText });
  return application.withDummySecrets?.(operation, normal) ?? normal;
}
