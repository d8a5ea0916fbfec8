/** The readable form of a signature, such as `lines[].quantity <= -1`. */
import type { CharacterClass, Condition, FieldPath, SignaturePattern, TextPart, TextPattern } from "@redoubt/shared";

const WILDCARDS = { item: "[]", key: ".*", objects: ".**", depth: ".**" } as const;

function describePath(path: FieldPath): string {
  const steps = path.map((step) => {
    if (typeof step !== "string") return WILDCARDS[step.any];
    return /^[\w$-]+$/.test(step) ? `.${step}` : `[${JSON.stringify(step)}]`;
  });
  return steps.join("").replace(/^\./, "") || "the input";
}

const CLASS_NAMES: Readonly<Record<CharacterClass, string>> = {
  any: "characters",
  digit: "digits",
  lower: "lower-case letters",
  letter: "letters",
  word: "letters or digits",
  name: "letters, digits, dots or underscores",
  blank: "blanks",
  symbol: "symbols",
  "non-word": "other characters",
};

function describePart(part: TextPart): string {
  if ("characters" in part) return `<${part.min}+ ${CLASS_NAMES[part.characters]}>`;
  if ("oneOf" in part) return `<${part.oneOf.map((text) => JSON.stringify(text)).join(" or ")}>`;
  return part.min === undefined ? JSON.stringify(part.text) : `<${part.min}+ times ${JSON.stringify(part.text)}>`;
}

function describeText(pattern: TextPattern): string {
  const { parts, atStart, atEnd, atWordStart, atWordEnd, ignoreCase, except, decodings = [] } = pattern;
  const verb = atStart ? (atEnd ? "is" : "starts with") : atEnd ? "ends with" : "contains";
  const notes = [
    atWordStart && "not after a letter or digit",
    atWordEnd && "not before a letter or digit",
    except && `apart from ${JSON.stringify(except)}`,
    ignoreCase && "in any case",
    decodings.length > 0 && `also encoded: ${decodings.join(", ")}`,
  ];
  const note = notes.filter(Boolean).join("; ");
  return `${verb} ${parts.map(describePart).join(" ")}${note && ` (${note})`}`;
}

function describeRange({ min, max, isFraction }: Extract<Condition, { kind: "range" }>): string {
  const both = min === max ? `= ${min}` : `is from ${min} to ${max}`;
  const bounds = min === undefined ? `<= ${max}` : max === undefined ? `>= ${min}` : both;
  return isFraction ? `${bounds} and is not a whole number` : bounds;
}

function describeTest(condition: Condition): string {
  switch (condition.kind) {
    case "present":
    case "absent":
      return `is ${condition.kind}`;
    case "type":
      return `has the type ${condition.type}`;
    case "equals":
      return `= ${JSON.stringify(condition.value)}`;
    case "range":
      return describeRange(condition);
    case "length":
    case "depth":
      return `has a ${condition.kind} of ${condition.min} or more`;
    case "text":
      return describeText(condition);
    case "unknown-field":
      return `has a field other than ${condition.known.join(", ")}`;
    case "other-caller":
      return condition.isPart ? "does not contain the caller's name" : "is not the caller";
    case "unknown-caller":
      return `is not from one of the ${condition.known.length} callers whose similar requests were verified`;
    case "same": {
      const other = describePath(condition.other);
      return other === describePath(condition.path) ? "has a duplicate" : `equals ${other}`;
    }
  }
}

/** True if the condition quotes a value from the attack. */
export const quotesValue = ({ kind }: Condition): boolean => kind === "equals" || kind === "text" || kind === "range";

export const describeCondition = (condition: Condition, isMasked = false): string =>
  `${describePath(condition.path)} ${isMasked ? "matches a masked pattern" : describeTest(condition)}`;

/** One line per clause. */
export const describePattern = (
  { anyOf }: SignaturePattern,
  isMasked: (condition: Condition) => boolean = () => false,
): string[] =>
  anyOf.map((clause) => clause.map((each) => describeCondition(each, isMasked(each))).join(" and ") || "any input");
