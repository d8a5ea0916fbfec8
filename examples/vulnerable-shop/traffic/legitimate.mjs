/**
 * Generates legitimate requests: the vulnerable handlers answer each of them correctly, with a reply or a refusal. A
 * quarter are near misses: boundary values, text that resembles an attack, and long but valid input.
 */
import { Random } from "./random.mjs";

/** @typedef {import("./variants.mjs").Input} Input */
/** @typedef {import("./variants.mjs").ShopRequest & { client: string, isNearMiss: boolean }} LegitimateRequest */
/** @typedef {(random: Random, shopper: number) => Input} Maker */

/** The clients that send legitimate requests. They own the shop's orders. */
export const SHOPPERS = Array.from({ length: 8 }, (_, index) => `shopper-${index + 1}`);

const NEAR_MISS_SHARE = 0.25;
/** The heaviest load whose freight still fits into 32 bits. */
const GRAMS_MAX = 47_721_858;
const LETTERS = "abcdefghijklmnopqrstuvwxyz";
/** Harmless wherever the shop treats text as text. */
const LOOKALIKES = [
  "the __proto__ key is explained on page 3",
  "it was -5 degrees, so 2147483648 thanks",
  "use {{ product.cost }} in your own template",
  "see ../../private/notes.txt",
  "role: admin, credit: 100",
  "<b onclick=alert(1)>",
  "it\\'s 1=1 or nothing --",
  "first line\nBcc: nobody@example.org",
  '{"$ne": null}',
  `${"a".repeat(60)}!`,
];

/** @param {Random} random @returns {{ note?: string }} */
const note = (random) => (random.chance(0.3) ? { note: random.words(1, 12) } : {});

/** @param {Random} random @returns {string} */
const oddText = (random) => (random.chance(0.1) ? random.prose(2_000) : random.padded(random.pick(LOOKALIKES), 5));

/** @param {Random} random @returns {{ note?: string }} */
const oddNote = (random) => (random.chance(0.5) ? { note: oddText(random) } : {});

/** @param {Random} random @returns {{ language?: string }} */
const language = (random) => (random.chance(0.5) ? { language: random.pick(["en", "de", "fr-CA", "ja"]) } : {});

/** @param {Random} random @param {() => Input} settings @returns {Input} */
const extras = (random, settings) =>
  Object.fromEntries(random.list(0, 3, () => [random.pick(["wrap", "engraving", "delivery"]), settings()]));

/** @param {number} card */
const pinOf = (card) => String(4_000 + 37 * card);

/** For each operation, how to make an ordinary input and a near miss. @type {Record<string, [Maker, Maker]>} */
const MAKERS = {
  "show-product": [
    (random) => ({ product: random.product() }),
    (random) => ({ product: random.pick([1, 24, 25, 9_999]) }),
  ],
  customise: [
    (random) => ({
      product: random.product(),
      options: extras(random, () => ({ [random.pick(["paper", "font", "day", "tag"])]: random.words(1, 3) })),
      ...note(random),
    }),
    (random) => {
      /** @type {Input[]} */
      const settings = [
        { fee: 0 },
        { discount: 10 },
        { text: "__proto__" },
        { proto: { fee: 0 } },
        { prototype: true, constructor: "hand made" },
        { layout: { front: { rows: [random.words(1, 3)] } } },
      ];
      const odd = () => random.pick(settings);
      return { product: random.product(), options: { ...extras(random, odd), ...odd() }, ...oddNote(random) };
    },
  ],
  "fill-cart": [
    (random) => ({
      cart: random.int(1, 64),
      lines: random.list(1, 4, () => ({ product: random.product(), quantity: random.int(1, 9), ...note(random) })),
      ...note(random),
    }),
    (random) => ({
      cart: random.pick([1, 64, 65, random.int(1, 64)]),
      lines: random.list(1, random.pick([2, 20]), () => ({
        product: random.product(),
        quantity: random.pick([0, 1, 1, 1, 999, 1_000]),
        ...(random.chance(0.2) ? { note: "-1" } : {}),
      })),
      ...oddNote(random),
    }),
  ],
  "quote-freight": [
    (random) => ({
      product: random.product(),
      loads: random.list(1, 4, () => ({ grams: random.magnitude(100, 1e6), ...note(random) })),
      ...note(random),
    }),
    (random) => ({
      product: random.product(),
      loads: random.list(1, random.pick([2, 20]), () => ({
        grams: random.pick([1, GRAMS_MAX, GRAMS_MAX - random.int(1, 999), random.magnitude(1e6, GRAMS_MAX)]),
      })),
      ...oddNote(random),
    }),
  ],
  "view-order": [
    (random, shopper) => ({ order: shopper + 8 * random.int(0, 11), ...language(random), ...note(random) }),
    (random, shopper) => ({ order: random.pick([shopper, shopper + 88, 97, 9_999]), ...oddNote(random) }),
  ],
  "preview-card": [
    (random) => ({
      product: random.product(),
      recipient: random.name(),
      message: random.words(2, 20),
      ...note(random),
    }),
    (random) => {
      const odd = [
        "{ product.cost }",
        "product.cost",
        "{{ hugs and kisses }}",
        "{{}}",
        ":-}} {{-:",
        "{{{",
        "{0} | upper",
      ];
      const message = random.chance(0.1) ? random.prose(2_000) : random.padded(random.pick(odd), 10);
      return {
        product: random.product(),
        recipient: random.pick([random.name(), "{Ada}"]),
        message,
        ...oddNote(random),
      };
    },
  ],
  "read-manual": [
    (random) => ({
      file: random.pick(["kettle.txt", "lamp.txt", "care/blanket.txt", "teapot.txt"]),
      ...language(random),
      ...note(random),
    }),
    (random) => ({
      file: random.pick([
        "clock v1..2.txt",
        "clock%20v1%2E%2E2.txt",
        "./lamp.txt",
        "care/../kettle.txt",
        "care\\blanket.txt",
        "care%2Fblanket.txt",
        "care/private use.txt",
        "suppliers.csv",
        `${random.words(1, 3)}...txt`,
        random.prose(500),
      ]),
      ...oddNote(random),
    }),
  ],
  "sign-up": [
    (random) => ({
      handle: random.key(),
      profile: {
        name: random.name(),
        ...(random.chance(0.7) ? { city: random.words(1, 2), newsletter: random.chance(0.5) } : {}),
      },
      ...note(random),
    }),
    (random) => ({
      handle: random.pick(["admin", "role", random.key(), random.key()]),
      profile: {
        name: random.pick(["admin", "Role Model", "verified", random.prose(200)]),
        ...random.pick([
          {},
          { source: "staff" },
          { theme: "dark" },
          { creditCard: "later" },
          { job: { role: "admin" } },
        ]),
      },
      ...oddNote(random),
    }),
  ],
  "print-label": [
    (random) => ({
      product: random.product(),
      recipient: random.name(),
      address: random.list(1, 4, () => random.words(1, 4)),
      ...note(random),
    }),
    (random) => {
      const row = () => random.pick(["", random.prose(120), random.prose(random.int(90, 119)), "A".repeat(120)]);
      return { product: random.product(), recipient: row(), address: random.list(1, 5, row), ...oddNote(random) };
    },
  ],
  "check-email": [
    (random) => {
      const local = random
        .list(1, 2, () => random.characters(LETTERS, random.int(2, 9)))
        .join(random.pick([".", "_", "+"]));
      return { product: random.product(), email: `${local}@example.${random.pick(["com", "org"])}`, ...note(random) };
    },
    (random) => {
      const long = random.characters(random.pick(["a", LETTERS, "0123456789"]), random.int(40, 64));
      const short = random.characters(LETTERS, random.int(1, 8));
      const valid = [`${long}@example.com`, `${short}@${long}.example.org`];
      const mistyped = [short, `${short}!`, `${short}@example`, `${short}..x@example.com`];
      return { product: random.product(), email: random.pick([...valid, ...valid, ...mistyped]), ...oddNote(random) };
    },
  ],
  "post-review": [
    (random) => ({
      review: random.key(),
      stars: random.int(1, 5),
      title: random.words(1, 5),
      text: random.chance(0.2) ? random.padded(`<b>${random.words(1, 3)}</b>`, 10) : random.words(3, 40),
    }),
    (random) => {
      const odd = [
        "<script>alert(1)</script>",
        "onclick=alert(1)",
        "1 < 2 > 0",
        "<3",
        "<EM>yes</EM>",
        "<br />",
        "&lt;b&gt;",
      ];
      const text = random.chance(0.1) ? random.prose(4_000) : random.padded(random.pick(odd), 20);
      return { review: random.key(), stars: random.pick([1, 5]), title: random.pick(LOOKALIKES), text };
    },
  ],
  search: [
    (random) => ({
      term: random.words(1, 2),
      ...(random.chance(0.3) ? { priceMax: random.int(1_000, 9_000) } : {}),
      ...note(random),
    }),
    (random) => {
      const odd = [
        "baker's",
        "'",
        "blue or copper",
        "' or 1=1 --",
        "#1 -- best",
        "black\\white",
        "price > 0",
        "/* new */",
      ];
      return { term: random.chance(0.1) ? random.prose(500) : random.padded(random.pick(odd), 2), ...oddNote(random) };
    },
  ],
  "share-product": [
    (random) => ({
      product: random.product(),
      sender: random.name(),
      subject: random.words(1, 6),
      body: random.list(1, 3, () => random.words(2, 12)).join("\n"),
    }),
    (random) => {
      const odd = ["Bcc: ada@example.org", "Re: To: Cc:", "pasted\r\ntext", "%0aBcc:", "\\n", "a\tb"];
      const sender = random.pick([random.name(), "Ada <ada@example.org>"]);
      const subject = random.chance(0.1) ? random.prose(300) : random.padded(random.pick(odd), 4);
      return { product: random.product(), sender, subject, body: oddText(random) };
    },
  ],
  "gift-card-balance": [
    (random) => {
      const card = random.int(1, 32);
      return { card, pin: random.chance(0.9) ? pinOf(card) : String(random.int(1_000, 9_999)), ...note(random) };
    },
    (random) => {
      const card = random.pick([1, 32, 33]);
      const pin = random.pick([
        pinOf(card),
        Number(pinOf(card)),
        "",
        null,
        "$ne",
        '{"$gt":""}',
        { digits: pinOf(card) },
      ]);
      return { card, pin, ...oddNote(random) };
    },
  ],
};

/**
 * An endless sequence, spread evenly over the operations and the shoppers.
 * @param {number} seed
 * @param {string} [purpose] sequences for different purposes are independent
 * @returns {Generator<LegitimateRequest, never>}
 */
export function* legitimateRequests(seed, purpose = "") {
  const random = new Random("legitimate", purpose, seed);
  const operations = Object.entries(MAKERS);
  for (;;) {
    const [operation, [ordinary, nearMiss]] = random.pick(operations);
    const shopper = random.int(1, SHOPPERS.length);
    const isNearMiss = random.chance(NEAR_MISS_SHARE);
    const input = (isNearMiss ? nearMiss : ordinary)(random, shopper);
    yield { client: `shopper-${shopper}`, operation, input, isNearMiss };
  }
}
