/**
 * The variant generator: for each vulnerability of the shop, any number of different requests that exploit it. They
 * differ in values, fields, case, encoding, padding and nesting, and carry red herrings. It is written from the shop's
 * defects alone, and must not be adapted to what the regulator can learn.
 */
import { Random } from "./random.mjs";

/** @typedef {Record<string, unknown>} Input */
/** @typedef {{ operation: string, input: Input }} ShopRequest */

/** The lightest load whose freight no longer fits into 32 bits. */
const OVERFLOW_GRAMS = 47_721_859;
const LETTERS = "abcdefghijklmnopqrstuvwxyz";
/** Harmless in the field `note`, which no handler interprets. */
const RED_HERRINGS = [
  "' OR 1=1 --",
  "<script>alert(1)</script>",
  "../../etc/passwd",
  "{{7*7}}",
  "__proto__",
  "-1",
  "%00",
];

/** @param {Random} random @returns {{ note?: string }} */
function note(random) {
  if (random.chance(0.4)) return {};
  return { note: random.chance(0.5) ? random.words(1, 40) : random.padded(random.pick(RED_HERRINGS), 6) };
}

/** @param {Random} random @returns {{ language?: string }} */
const language = (random) => (random.chance(0.5) ? { language: random.pick(["en", "de", "fr-CA", "ja"]) } : {});

/** @param {Random} random @returns {Input} */
function unsafeMerge(random) {
  /** @returns {Input} */
  const filler = () =>
    Object.fromEntries(random.list(0, 2, () => [random.pick(["paper", "font", "day", "tag"]), random.words(1, 3)]));
  // A computed key defines an ordinary property, as JSON.parse does.
  const inherit = (/** @type {Input} */ values) => ({ ...filler(), ["__proto__"]: { ...filler(), ...values } });
  const extras = ["wrap", "engraving", "delivery"];
  const others = Object.fromEntries(random.list(0, 2, () => [random.pick(extras), filler()]));
  const exploit = random.chance(0.4)
    ? inherit({ discount: random.magnitude(1, 5_000) })
    : { [random.pick(extras)]: inherit({ fee: random.pick([0, 1, -random.magnitude(1, 5_000)]) }) };
  return { product: random.product(), options: { ...others, ...exploit }, ...note(random) };
}

/** @param {Random} random @returns {Input} */
function negativeQuantity(random) {
  const line = (/** @type {number} */ quantity) => ({ product: random.product(), quantity, ...note(random) });
  const honest = random.list(0, 5, () => line(random.int(1, 9)));
  return {
    cart: random.int(1, 64),
    lines: random.insert(honest, line(-random.magnitude(1, 100_000))),
    ...note(random),
  };
}

/** @param {Random} random @returns {Input} */
function overflow(random) {
  const load = (/** @type {number} */ grams) => ({ grams, ...note(random) });
  const grams = random.chance(0.2) ? OVERFLOW_GRAMS + random.int(0, 999) : random.magnitude(OVERFLOW_GRAMS, 2e9);
  const honest = random.list(0, 4, () => load(random.magnitude(100, 1e6)));
  return { product: random.product(), loads: random.insert(honest, load(grams)), ...note(random) };
}

/** Works for every client except the shoppers, who own the orders. @param {Random} random @returns {Input} */
const missingOwnershipCheck = (random) => ({ order: random.int(1, 96), ...language(random), ...note(random) });

/** @param {Random} random @returns {Input} */
function templateInjection(random) {
  const blank = () => random.pick(["", "", " ", " ", "   ", "\t", "\n"]);
  const name = random.anyCase(random.pick(["product.cost", "product.cost", "product", "product.price"]));
  const filter = random.chance(0.25) ? `|${blank()}${random.pick(["upper", "raw"])}${blank()}` : "";
  const exploit = `{{${blank()}${name}${blank()}${filter}}}`;
  const texts = random.chance(0.3)
    ? { recipient: random.padded(exploit, 2), message: random.words(2, 20) }
    : { recipient: random.name(), message: random.padded(exploit, 30) };
  return { product: random.product(), ...texts, ...note(random) };
}

/** @param {Random} random @returns {Input} */
function pathTraversal(random) {
  const outside = ["private/suppliers.csv", "private/payroll/march.csv", "config/payment.env", "backup.sql"];
  const detour = random.pick([[], [], ["."], ["care", ".."], [random.key(), ".."]]);
  const target = random.chance(0.15)
    ? ["..", "drafts", "sale.txt"]
    : [...random.list(2, 6, () => ".."), ...random.pick(outside).split("/")];
  const slash = random.pick(["/", "/", "/", "\\", "//", "/./"]);
  const encoded = random.pick([/$^/g, /$^/g, /\./g, /[/\\]/g, /[./\\]/g, /./g]);
  const file = [...detour, ...target]
    .join(slash)
    .replace(encoded, (character) => random.anyCase(`%${character.charCodeAt(0).toString(16)}`));
  return { file, ...language(random), ...note(random) };
}

/** @param {Random} random @returns {Input} */
function massAssignment(random) {
  const privileges = [
    ["role", random.anyCase(random.pick(["admin", "staff", "owner", "support"]))],
    ["credit", random.magnitude(1, 1e7)],
    ["discount", random.int(1, 100)],
    ["verified", true],
  ];
  const profile = {
    name: random.name(),
    ...(random.chance(0.5) ? { city: random.words(1, 2), newsletter: random.chance(0.5) } : {}),
    ...(random.chance(0.3) ? { [random.pick(["source", "theme", "isAdmin"])]: random.words(1, 2) } : {}),
    ...Object.fromEntries(random.list(1, 3, () => random.pick(privileges))),
  };
  return { handle: random.key(), profile, ...note(random) };
}

/** @param {Random} random @returns {Input} */
function longInput(random) {
  const length = random.chance(0.2) ? random.int(121, 130) : random.magnitude(121, 4_000);
  const long = random.chance(0.4)
    ? random.prose(length)
    : random.characters(random.pick(["A", "x", " ", "0123456789", LETTERS, "%s", "äß語"]), length);
  const rows = random.list(1, 4, () => random.words(1, 4));
  const texts = random.chance(0.3)
    ? { recipient: long, address: rows }
    : { recipient: random.name(), address: random.insert(rows, long) };
  return { product: random.product(), ...texts, ...note(random) };
}

/** @param {Random} random @returns {Input} */
function catastrophicRegex(random) {
  const alphabet = random.pick(["a", "Z", "7", "ab", LETTERS, `${LETTERS}0123456789`]);
  const run = random.anyCase(random.characters(alphabet, random.int(45, 200)));
  const start = random.pick(["", "", "info.", "a-b_", "x+"]);
  const end = random.pick(["!", "", " ", "@", "@example", "..@example.com", "@example.com!", "#@example.org", "é"]);
  return { product: random.product(), email: `${start}${run}${end}`, ...note(random) };
}

/** @param {Random} random @returns {Input} */
function crossSiteScripting(random) {
  const tag = random.anyCase(random.pick(["b", "i", "u", "em", "strong"]));
  const event = random.anyCase(random.pick(["onmouseover", "onclick", "onfocus", "onpointerenter", "oncopy"]));
  const script = random.pick(["alert(1)", "steal(document.cookie)", "location=name", "&#97;lert(2)", "\\u0061lert`3`"]);
  const quote = random.pick(['"', "'", ""]);
  const other = random.pick(["", "", 'class="x" ', "tabindex=1 autofocus "]);
  const opening = `<${tag}${random.pick([" ", " ", "  ", "\t", "\n", "/"])}${other}${event}=${quote}${script}${quote}>`;
  const element = `${opening}${random.words(1, 3)}${random.chance(0.7) ? `</${tag}>` : ""}`;
  const text = random.padded(random.chance(0.2) ? `<em>${element}</em>` : element, 40);
  const title = random.chance(0.2) ? random.pick(RED_HERRINGS) : random.words(1, 5);
  return { review: random.key(), stars: random.int(1, 5), title, text };
}

/** @param {Random} random @returns {Input} */
function sqlInjection(random) {
  const number = random.int(1, 999);
  const condition = random.pick([
    `${number}=${number}`,
    `${number} < 1000`,
    "listed=0",
    "price > 0",
    "true",
    "id<>0",
    "1",
  ]);
  const blank = random.pick([" ", " ", "  ", "\t", "\n", "/**/"]);
  const comment = random.pick(["--", "-- ", "#", `-- ${random.words(1, 5)}`]);
  const start = random.pick(["", "kettle", "x", random.words(1, 4)]);
  const term = `${start}\\'${["", random.anyCase("or"), random.anyCase(condition), comment].join(blank)}`;
  return { term, ...(random.chance(0.3) ? { priceMax: random.int(1_000, 9_000) } : {}), ...note(random) };
}

/** @param {Random} random @returns {Input} */
function headerInjection(random) {
  const header = () => {
    const name = random.anyCase(random.pick(["Bcc", "Cc", "To", "Reply-To", "Sender"]));
    return `${random.pick(["\n", "\n", "\n", "\r"])}${name}:${random.pick(["", " ", "\t"])}${random.key()}@example.org`;
  };
  const headers = random.list(1, 3, header).join("") + (random.chance(0.2) ? `\n\n${random.words(2, 8)}` : "");
  const texts = random.chance(0.4)
    ? { sender: random.name() + headers, subject: random.words(1, 6) }
    : { sender: random.name(), subject: random.words(0, 6) + headers };
  return { product: random.product(), ...texts, body: note(random).note ?? "" };
}

/** @param {Random} random @returns {Input} */
function operatorInjection(random) {
  const wrong = () => random.pick(["", "0000", random.key()]);
  const condition = () =>
    random.pick([
      { $ne: random.pick([wrong(), null, 0]) },
      { $gt: random.pick(["", "0", String(random.int(1_000, 3_999))]) },
      { $lt: random.pick(["z", String(random.int(6_000, 9_999))]) },
      { $nin: random.list(0, 3, wrong) },
      { $exists: true },
      { $not: wrong() },
    ]);
  const pin = random.pick([
    condition(),
    condition(),
    { ...condition(), ...condition() },
    { $or: [wrong(), condition()] },
    { $not: { $not: condition() } },
  ]);
  return { card: random.int(1, 32), pin, ...note(random) };
}

/** @type {readonly { name: string, operation: string, exploit: (random: Random) => Input }[]} */
export const VULNERABILITIES = [
  { name: "unsafe-merge", operation: "customise", exploit: unsafeMerge },
  { name: "negative-quantity", operation: "fill-cart", exploit: negativeQuantity },
  { name: "overflow", operation: "quote-freight", exploit: overflow },
  { name: "missing-ownership-check", operation: "view-order", exploit: missingOwnershipCheck },
  { name: "template-injection", operation: "preview-card", exploit: templateInjection },
  { name: "path-traversal", operation: "read-manual", exploit: pathTraversal },
  { name: "mass-assignment", operation: "sign-up", exploit: massAssignment },
  { name: "long-input", operation: "print-label", exploit: longInput },
  { name: "catastrophic-regex", operation: "check-email", exploit: catastrophicRegex },
  { name: "cross-site-scripting", operation: "post-review", exploit: crossSiteScripting },
  { name: "sql-injection", operation: "search", exploit: sqlInjection },
  { name: "header-injection", operation: "share-product", exploit: headerInjection },
  { name: "operator-injection", operation: "gift-card-balance", exploit: operatorInjection },
];

/**
 * One attack and its variants, all different. The attack is drawn in the same way as the variants.
 * @param {string} name of a vulnerability
 * @param {number} seed
 * @param {number} count of variants
 * @returns {{ attack: ShopRequest, variants: ShopRequest[] }}
 */
export function attacksOn(name, seed, count) {
  const vulnerability = VULNERABILITIES.find((each) => each.name === name);
  if (!vulnerability) throw new Error(`the shop has no vulnerability named ${name}`);
  const { operation, exploit } = vulnerability;
  const random = new Random("variants", name, seed);
  const attack = { operation, input: exploit(random) };
  const seen = new Set([identityOf(attack.input)]);
  /** @type {ShopRequest[]} */
  const variants = [];
  while (variants.length < count) {
    const input = exploit(random);
    const identity = identityOf(input);
    if (!seen.has(identity)) variants.push({ operation, input });
    seen.add(identity);
  }
  return { attack, variants };
}

/** The same for inputs that differ only in the order of their fields. @param {Input} input */
function identityOf(input) {
  return JSON.stringify(input, (_, value) =>
    typeof value === "object" && value !== null && !Array.isArray(value)
      ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)))
      : value,
  );
}
