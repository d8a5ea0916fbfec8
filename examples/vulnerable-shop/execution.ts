/**
 * The shop's handlers. **Every handler except `show-product` is deliberately vulnerable**; do not copy from this file.
 * The defects reach only the shop's own objects. corrected.ts is the same file without them.
 */
import { defineExecution } from "@redoubt/application";
import type contract from "./contract.ts";
import { EXTRA_FEES, FREIGHT_CENTS_PER_KG, LABEL_WIDTH, MANUALS_FOLDER, NEW_MEMBER, REVIEW_TAGS } from "./contract.ts";
import { escapeHtml, type Fields, isFields, matches, print, render, resolvePath, select, sum } from "./library.ts";

const DEFAULT_OPTIONS = { wrap: { paper: "plain" }, engraving: { font: "serif" }, delivery: { day: "any" } };
/** Options that only the shop's staff may set. */
const STAFF_OPTIONS = ["fee", "discount"];

function merge(defaults: Fields, chosen: Fields): Fields {
  const merged = { ...defaults };
  for (const [name, value] of Object.entries(chosen)) {
    if (STAFF_OPTIONS.includes(name)) continue;
    const preset = Object.hasOwn(defaults, name) ? defaults[name] : undefined;
    // Defect: assigning to `__proto__` sets the prototype, from which the staff options are then inherited.
    merged[name] = isFields(value) && isFields(preset) ? merge(preset, value) : value;
  }
  return merged;
}

function amountIn(options: unknown, name: string): number | undefined {
  return isFields(options) && typeof options[name] === "number" ? options[name] : undefined;
}

// Defect: the separator is optional, so a run of letters can be divided in exponentially many ways.
const EMAIL = /^[a-z0-9]+([._+-]?[a-z0-9]+)*@[a-z0-9]+(\.[a-z0-9]+)+$/i;
// Defect: an allowed tag keeps its attributes.
const FORMATTING = new RegExp(`(</?(?:${REVIEW_TAGS})(?:[\\s/][^<>]*)?>)`, "i");

export default defineExecution<typeof contract>({
  async "show-product"(transaction, input, { refuse }) {
    const { name, price } = (await transaction.get(`product/${input.product}`)) ?? refuse("unknown-product");
    return { name, price };
  },

  async customise(transaction, input, { refuse }) {
    const { price } = (await transaction.get(`product/${input.product}`)) ?? refuse("unknown-product");
    const options = merge(DEFAULT_OPTIONS, input.options);
    const extras = Object.entries(EXTRA_FEES).filter(([extra]) => Object.hasOwn(input.options, extra));
    const fees = extras.map(([extra, fee]) => amountIn(options[extra], "fee") ?? fee);
    return { total: price + sum(fees) - (amountIn(options, "discount") ?? 0) };
  },

  async "fill-cart"(transaction, { cart, lines }, { refuse }) {
    // Defect: a negative quantity is not refused.
    if (lines.some(({ quantity }) => quantity === 0)) return refuse("bad-quantity");
    if (!(await transaction.get(`cart/${cart}`))) return refuse("unknown-cart");
    let total = 0;
    for (const { product, quantity } of lines)
      total += ((await transaction.get(`product/${product}`)) ?? refuse("unknown-product")).price * quantity;
    transaction.set(`cart/${cart}`, { lines, total });
    return { total };
  },

  async "quote-freight"(transaction, { product, loads }, { refuse }) {
    if (!(await transaction.get(`product/${product}`))) return refuse("unknown-product");
    // Defect: the multiplication wraps around at 32 bits.
    return { total: sum(loads.map(({ grams }) => Math.ceil(Math.imul(grams, FREIGHT_CENTS_PER_KG) / 1_000))) };
  },

  async "view-order"(transaction, input, { refuse }) {
    // Defect: the order's owner is not compared with the caller.
    return (await transaction.get(`order/${input.order}`)) ?? refuse("unknown-order");
  },

  async "preview-card"(transaction, { product: id, recipient, message }, { refuse }) {
    const product = (await transaction.get(`product/${id}`)) ?? refuse("unknown-product");
    // Defect: the customer's text becomes a part of the template.
    return { card: render(`Dear ${recipient},\n${message}\nEnjoy your {{ product.name }}!`, { product }) };
  },

  async "read-manual"(transaction, { file }, { refuse }) {
    const files = (await transaction.get("files/shop")) ?? {};
    // Defect: the resolved path may be outside the folder.
    const path = resolvePath(`${MANUALS_FOLDER}${file}`);
    const text = Object.hasOwn(files, path) ? files[path] : undefined;
    return text === undefined ? refuse("unknown-manual") : { path, text };
  },

  async "sign-up"(transaction, { handle, profile }, { refuse }) {
    if (await transaction.get(`member/${handle}`)) return refuse("handle-taken");
    const member = { name: "", city: "", newsletter: false, ...NEW_MEMBER };
    // Defect: every field of a member can be set, not only those of the form.
    Object.assign(member, Object.fromEntries(Object.entries(profile).filter(([name]) => Object.hasOwn(member, name))));
    await transaction.create(`member/${handle}`, member);
    return member;
  },

  async "print-label"(transaction, { product, recipient, address }, { refuse }) {
    if (!(await transaction.get(`product/${product}`))) return refuse("unknown-product");
    // Defect: a row that is longer than the label makes `repeat` throw in a callback, which ends the process.
    const fit = (row: string): string => row + " ".repeat(LABEL_WIDTH - row.length);
    return { rows: await print(() => [recipient, ...address].map(fit)) };
  },

  async "check-email"(transaction, { product, email }, { refuse }) {
    const valid = EMAIL.test(email);
    return (await transaction.get(`product/${product}`)) ? { valid } : refuse("unknown-product");
  },

  async "post-review"(transaction, { review, stars, title, text }, { refuse }) {
    if (await transaction.get(`review/${review}`)) return refuse("review-exists");
    const html = text
      .split(FORMATTING)
      .map((part, index) => (index % 2 === 1 ? part : escapeHtml(part)))
      .join("");
    await transaction.create(`review/${review}`, { stars, title, html });
    return { html };
  },

  async search(transaction, { term, priceMax = 1_000_000 }) {
    const catalog = (await transaction.get("catalog/all")) ?? [];
    // Defect: quotes are escaped but backslashes are not, so `\'` ends the string.
    const literal = term.replaceAll("'", "''");
    const found = select(catalog, `name contains '${literal}' and listed = 1 and price <= ${priceMax}`);
    return { products: found.map(({ id }) => id) };
  },

  async "share-product"(transaction, { product, sender, subject, body }, { refuse }) {
    if (!(await transaction.get(`product/${product}`))) return refuse("unknown-product");
    // Defect: a line feed or a carriage return on its own also starts a new header.
    const oneLine = (text: string): string => text.replaceAll("\r\n", " ");
    return { head: `From: ${oneLine(sender)}\r\nSubject: ${oneLine(subject)}`, body };
  },

  async "gift-card-balance"(transaction, input, { refuse }) {
    const card = await transaction.get(`gift-card/${input.card}`);
    // Defect: a PIN that is an object is taken as a query.
    return card && matches(card.pin, input.pin) ? { balance: card.balance } : refuse("wrong-pin");
  },
});
