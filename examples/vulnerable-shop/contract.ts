/** A small shop whose handlers are deliberately vulnerable. README.md lists the defects. */
import { defineContract } from "@redoubt/application";
import { z } from "zod";

/** Cents for each extra that a customer can add to a product. */
export const EXTRA_FEES = { wrap: 300, engraving: 900, delivery: 500 } as const;
export const FREIGHT_CENTS_PER_KG = 45;
export const LABEL_WIDTH = 120;
export const MANUALS_FOLDER = "public/manuals/";
/** The tags that a review may use, without attributes. */
export const REVIEW_TAGS = "b|i|u|em|strong";
/** What every new member starts with. */
export const NEW_MEMBER = { role: "customer", credit: 0, discount: 0, verified: false } as const;

const id = z.int().min(1).max(9_999);
const key = z.string().regex(/^[a-z0-9-]{1,40}$/);
const text = (max: number) => z.string().max(max);
const note = text(2_000).optional();
const line = z.strictObject({ product: id, quantity: z.int().max(1_000), note });
const order = z.strictObject({ owner: z.string(), address: z.string(), total: z.int() });
const member = z.strictObject({
  name: z.string(),
  city: z.string(),
  newsletter: z.boolean(),
  role: z.string(),
  credit: z.int(),
  discount: z.int(),
  verified: z.boolean(),
});

const refusal = (status: number, title: string) => ({ status, title, detail: `${title}.` });
const unknownProduct = { "unknown-product": refusal(404, "There is no such product") };
const readProduct = { object: "product/{product}", mode: "read" } as const;

const GOODS = ["kettle", "teapot", "lamp", "blanket", "baker's tray", "clock", "vase", "chair"];
const products = ["Blue", "Copper", "Next year's"].flatMap((style, row) =>
  GOODS.map((good, column) => ({
    id: row * GOODS.length + column + 1,
    name: `${style} ${good}`,
    price: 1_500 + 700 * column + 250 * row,
    listed: row < 2,
  })),
);
const numbers = (count: number): number[] => Array.from({ length: count }, (_, index) => index + 1);

const FILES = {
  "public/manuals/kettle.txt": "Fill with water before use.",
  "public/manuals/lamp.txt": "Use a bulb of at most 40 W.",
  "public/manuals/clock v1..2.txt": "Wind once a week.",
  "public/manuals/care/blanket.txt": "Wash by hand.",
  "public/manuals/care/private use.txt": "Not for commercial kitchens.",
  "public/drafts/sale.txt": "Everything is half price from Monday.",
  "private/suppliers.csv": "supplier,margin",
  "private/payroll/march.csv": "employee,salary",
  "config/payment.env": "PAYMENT_KEY=example",
  "backup.sql": "-- all orders",
};

export default defineContract({
  name: "vulnerable-shop",
  title: "Vulnerable shop",
  version: 1,
  objects: {
    product: { key: "{id}", schema: z.strictObject({ name: z.string(), price: z.int(), cost: z.int() }) },
    catalog: {
      key: "{name}",
      schema: z.array(z.strictObject({ id, name: z.string(), price: z.int(), listed: z.boolean() })),
    },
    files: { key: "{name}", schema: z.record(z.string(), z.string()) },
    cart: { key: "{id}", schema: z.strictObject({ lines: z.array(line), total: z.int() }) },
    order: { key: "{id}", schema: order, sensitive: ["address"] },
    member: { key: "{handle}", schema: member, sensitive: ["name", "city"] },
    review: { key: "{id}", schema: z.strictObject({ stars: z.int(), title: z.string(), html: z.string() }) },
    "gift-card": { key: "{id}", schema: z.strictObject({ pin: z.string(), balance: z.int() }) },
  },
  operations: {
    "show-product": {
      title: "Show product {product}",
      readOnly: true,
      input: z.strictObject({ product: id }),
      output: z.strictObject({ name: z.string(), price: z.int() }),
      access: [readProduct],
      refusals: unknownProduct,
    },
    customise: {
      title: "Price product {product} with extras",
      readOnly: true,
      input: z.strictObject({ product: id, options: z.record(z.string(), z.unknown()), note }),
      output: z.strictObject({ total: z.int() }),
      access: [readProduct],
      refusals: unknownProduct,
    },
    "fill-cart": {
      title: "Fill cart {cart}",
      input: z.strictObject({ cart: id, lines: z.array(line).min(1).max(20), note }),
      output: z.strictObject({ total: z.int() }),
      access: [
        { object: "cart/{cart}", mode: "write" },
        { object: "product/{lines[].product}", mode: "read" },
      ],
      refusals: {
        ...unknownProduct,
        "unknown-cart": refusal(404, "There is no such cart"),
        "bad-quantity": refusal(422, "A quantity must be at least 1"),
      },
    },
    "quote-freight": {
      title: "Quote the freight for product {product}",
      readOnly: true,
      input: z.strictObject({
        product: id,
        loads: z
          .array(z.strictObject({ grams: z.int().min(1).max(2_000_000_000), note }))
          .min(1)
          .max(20),
        note,
      }),
      output: z.strictObject({ total: z.int() }),
      access: [readProduct],
      refusals: unknownProduct,
    },
    "view-order": {
      title: "View order {order}",
      readOnly: true,
      input: z.strictObject({ order: id, language: text(20).optional(), note }),
      output: order,
      access: [{ object: "order/{order}", mode: "read" }],
      refusals: { "unknown-order": refusal(404, "You have no such order") },
    },
    "preview-card": {
      title: "Preview a greeting card for product {product}",
      readOnly: true,
      input: z.strictObject({ product: id, recipient: text(200), message: text(2_000), note }),
      output: z.strictObject({ card: z.string() }),
      access: [readProduct],
      refusals: unknownProduct,
    },
    "read-manual": {
      title: "Read the manual {file}",
      readOnly: true,
      input: z.strictObject({ file: text(500), language: text(20).optional(), note }),
      output: z.strictObject({ path: z.string(), text: z.string() }),
      access: [{ object: "files/shop", mode: "read" }],
      refusals: { "unknown-manual": refusal(404, "There is no such manual") },
    },
    "sign-up": {
      title: "Sign up {handle}",
      input: z.strictObject({
        handle: key,
        profile: z.looseObject({ name: text(200), city: text(200).optional(), newsletter: z.boolean().optional() }),
        note,
      }),
      output: member,
      access: [{ object: "member/{handle}", mode: "create" }],
      refusals: { "handle-taken": refusal(409, "This handle is taken") },
    },
    "print-label": {
      title: "Print an address label for product {product}",
      readOnly: true,
      input: z.strictObject({ product: id, recipient: text(4_000), address: z.array(text(4_000)).min(1).max(5), note }),
      output: z.strictObject({ rows: z.array(z.string()) }),
      access: [readProduct],
      refusals: unknownProduct,
    },
    "check-email": {
      title: "Check an address for news about product {product}",
      readOnly: true,
      deadlineMs: 1_000,
      cpuMs: 200,
      input: z.strictObject({ product: id, email: text(254), note }),
      output: z.strictObject({ valid: z.boolean() }),
      access: [readProduct],
      refusals: unknownProduct,
    },
    "post-review": {
      title: "Post review {review}",
      input: z.strictObject({ review: key, stars: z.int().min(1).max(5), title: text(200), text: text(4_000) }),
      output: z.strictObject({ html: z.string() }),
      access: [{ object: "review/{review}", mode: "create" }],
      refusals: { "review-exists": refusal(409, "This review exists already") },
    },
    search: {
      title: "Search for {term}",
      readOnly: true,
      input: z.strictObject({ term: text(500), priceMax: z.int().min(0).max(1_000_000).optional(), note }),
      output: z.strictObject({ products: z.array(id) }),
      access: [{ object: "catalog/all", mode: "read" }],
    },
    "share-product": {
      title: "Draft a mail about product {product}",
      readOnly: true,
      input: z.strictObject({ product: id, sender: text(300), subject: text(300), body: text(4_000) }),
      output: z.strictObject({ head: z.string(), body: z.string() }),
      access: [readProduct],
      refusals: unknownProduct,
    },
    "gift-card-balance": {
      title: "Show the balance of gift card {card}",
      readOnly: true,
      input: z.strictObject({ card: id, pin: z.unknown(), note }),
      output: z.strictObject({ balance: z.int() }),
      access: [{ object: "gift-card/{card}", mode: "read" }],
      refusals: { "wrong-pin": refusal(422, "The card number or the PIN is wrong") },
    },
  },
  genesis: [
    ...products.map(({ id, name, price }) => ({ object: `product/${id}`, value: { name, price, cost: price - 900 } })),
    { object: "catalog/all", value: products },
    { object: "files/shop", value: FILES },
    ...numbers(64).map((cart) => ({ object: `cart/${cart}`, value: { lines: [], total: 0 } })),
    // The clients shopper-1 to shopper-8 own the orders in turn.
    ...numbers(96).map((number) => ({
      object: `order/${number}`,
      value: { owner: `shopper-${((number - 1) % 8) + 1}`, address: `${number} Market Street`, total: 1_000 + number },
    })),
    ...numbers(32).map((card) => ({
      object: `gift-card/${card}`,
      value: { pin: String(4_000 + 37 * card), balance: 500 * card },
    })),
  ],
});
