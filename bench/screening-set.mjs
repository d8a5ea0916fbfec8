/** The rules and signatures of the screening benchmark, for the example bank. None matches the benchmark's requests. */
import { createHasher } from "@redoubt/cluster/bench";
import { digestInput } from "@redoubt/protocol";
import { canonicalJson } from "@redoubt/shared";

const OTHER_OPERATIONS = ["balance", "deposit", "write-check", "amalgamate", "statement"];
const PATTERNS = [
  String.raw`(?i)\bunion\s+select\b`,
  String.raw`(?i)<script|\bonerror\s*=`,
  String.raw`\.\.[/\\]`,
  String.raw`\$\{.*\}|\{\{.*\}\}`,
  String.raw`(?i);\s*(curl|wget|bash)\b`,
];
const YEAR_MS = 365 * 86_400_000;

/** @typedef {(n: number) => string} Template n counts from 0 */

/** @type {Template[]} */
const FOR_ALL = [
  (n) => `address.inNetwork("198.18.${n % 256}.0/24")`,
  (n) => `client in ["former-${n}", "former-${n}-test"] || user == "${n}"`,
  (n) => `strings(input).exists(s, s.matches(r"${PATTERNS[n % PATTERNS.length]}"))`,
  (n) => [`"__proto__" in keys(input)`, `depth(input) > ${20 + n}`, `inputSize > ${100_000 + n}`][n % 3] ?? "",
  (n) => `"trial-${n}" in roles && !address.inNetwork("10.${n % 256}.0.0/16")`,
];
/** @type {Template[]} */
const FOR_TRANSFERS = [
  (n) => `input.amount > ${500_000 + n}`,
  (n) => `input.to in [${5_000 + n}, ${6_000 + n}, ${7_000 + n}]`,
  (n) => `input.from == ${5_000 + n} && input.amount > 100`,
  (n) => `input.from == input.to && input.amount > ${n}`,
  (n) => `!("operator" in roles) && input.amount >= ${900_000 + n}`,
];
/** @type {Template[]} */
const FOR_STATEMENTS = [
  (n) => `size(input.lines) > ${150 + n}`,
  (n) => `input.lines.exists(line, line.amount < -${500_000 + n})`,
  (n) => `input.lines.exists(line, line.text.contains("voucher-${n}"))`,
  (n) => `input.customer == ${5_000 + n}`,
  (n) => `input.lines.exists(line, has(line.metadata) && "debug${n}" in line.metadata)`,
];

/**
 * A quarter each applies to all operations, to transfers, to imports of statements, and to the other operations. Two of
 * the first quarter limit rates.
 * @param {number} count
 */
export function rulesOf(count) {
  return Array.from({ length: count }, (_, index) => {
    const position = Math.floor(index / 4);
    const pick = (/** @type {Template[]} */ templates) =>
      templates[position % templates.length]?.(Math.floor(position / templates.length));
    const other = OTHER_OPERATIONS[position % OTHER_OPERATIONS.length];
    const expression = [
      pick(FOR_ALL),
      `operation == "transfer" && ${pick(FOR_TRANSFERS)}`,
      `operation == "import-statement" && ${pick(FOR_STATEMENTS)}`,
      `operation == "${other}" && has(input.customer) && input.customer == ${5_000 + position}`,
    ][index % 4];
    const rule = { name: `rule-${index}`, expression, action: index % 3 === 0 ? "hold" : "reject", mode: "enforce" };
    if (index !== 4 && index !== 16) return rule;
    return {
      ...rule,
      expression: "true",
      rate: { limit: 100_000, seconds: 1, per: index === 4 ? "client" : "address" },
    };
  });
}

/** Transfers that the first rule for transfers, the first learned signature and the first exact one stop. */
export const STOPPED = {
  rule: { from: 1, to: 2, amount: 500_001 },
  "learned signature": { from: 1, to: 2, amount: 100_000 },
  "exact signature": { from: 1, to: 2, amount: 1_000 },
};

/** A third each for transfers, for imports of statements, and for the other operations. @param {number} index */
function patternOf(index) {
  const n = Math.floor(index / 3);
  const line = ["lines", { any: "item" }];
  const range = { kind: "range", path: ["amount"], min: 100_000 + 10 * n, max: 100_005 + 10 * n };
  const forTransfers = [[range], [{ kind: "equals", path: ["to"], value: 10_000 + n }, range]];
  const parts = [{ text: `payload-${n.toString(36)}(` }];
  const forStatements = [
    [{ kind: "text", path: [...line, "text"], parts, ignoreCase: true, decodings: ["percent"] }],
    [{ kind: "present", path: [...line, "metadata", { any: "depth" }, `key${n}`] }],
    [{ kind: "length", path: ["lines"], min: 150 + n }],
    [{ ...range, path: [...line, "amount"] }],
  ];
  if (index % 3 === 0) return { operation: "transfer", anyOf: [forTransfers[n % forTransfers.length]] };
  if (index % 3 === 1) return { operation: "import-statement", anyOf: [forStatements[n % forStatements.length]] };
  const anyOf = [[{ kind: "equals", path: ["customer"], value: 10_000 + n }]];
  return { operation: OTHER_OPERATIONS[n % OTHER_OPERATIONS.length], anyOf };
}

/**
 * The regulator's journal records for so many signatures, half of them exact and half learned.
 * @param {number} count @param {string} applicationVersion
 */
export function signatureRecords(count, applicationVersion) {
  const hasher = createHasher();
  const learnedAt = Date.now();
  return Array.from({ length: count }, (_, position) => {
    const index = Math.floor(position / 2);
    const requestId = position.toString(16).padStart(64, "0");
    const name = requestId.slice(-16);
    if (position % 2 === 1) {
      const inputDigest = digestInput(hasher, canonicalJson({ from: 1, to: 2, amount: 1_000 + index }));
      return { kind: "signature", signature: `exact-${name}`, operation: "transfer", inputDigest, requestId };
    }
    const signature = {
      id: `learned-${name}`,
      pattern: patternOf(index),
      mode: "enforce",
      reason: "",
      isConfirmed: true,
      isBroad: false,
      requestId,
      check: "benchmark",
      applicationVersion,
      learnedAt,
      expiresAt: learnedAt + YEAR_MS,
    };
    return { kind: "learning", change: { kind: "put", signature } };
  });
}
