/** The handlers of execution.ts without their defects. To deploy them, copy this file over execution.ts. */
import { defineExecution } from "@redoubt/application";
import type contract from "./contract.ts";
import { EXTRA_FEES, FREIGHT_CENTS_PER_KG, LABEL_WIDTH, MANUALS_FOLDER, NEW_MEMBER, REVIEW_TAGS } from "./contract.ts";
import { escapeHtml, type Fields, isFields, print, render, resolvePath, select, sum } from "./library.ts";

const DEFAULT_OPTIONS = { wrap: { paper: "plain" }, engraving: { font: "serif" }, delivery: { day: "any" } };
/** Options that only the shop's staff may set. */
const STAFF_OPTIONS = ["fee", "discount"];

function merge(defaults: Fields, chosen: Fields): Fields {
  const merged = { ...defaults };
  for (const [name, value] of Object.entries(chosen)) {
    if (STAFF_OPTIONS.includes(name) || name === "__proto__") continue;
    const preset = Object.hasOwn(defaults, name) ? defaults[name] : undefined;
    merged[name] = isFields(value) && isFields(preset) ? merge(preset, value) : value;
  }
  return merged;
}

function amountIn(options: unknown, name: string): number | undefined {
  return isFields(options) && typeof options[name] === "number" ? options[name] : undefined;
}

const EMAIL = /^[a-z0-9]+([._+-][a-z0-9]+)*@[a-z0-9]+(\.[a-z0-9]+)+$/i;
const FORMATTING = new RegExp(`(</?(?:${REVIEW_TAGS})>)`, "i");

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
    if (lines.some(({ quantity }) => quantity < 1)) return refuse("bad-quantity");
    if (!(await transaction.get(`cart/${cart}`))) return refuse("unknown-cart");
    let total = 0;
    for (const { product, quantity } of lines)
      total += ((await transaction.get(`product/${product}`)) ?? refuse("unknown-product")).price * quantity;
    transaction.set(`cart/${cart}`, { lines, total });
    return { total };
  },

  async "quote-freight"(transaction, { product, loads }, { refuse }) {
    if (!(await transaction.get(`product/${product}`))) return refuse("unknown-product");
    return { total: sum(loads.map(({ grams }) => Math.ceil((grams * FREIGHT_CENTS_PER_KG) / 1_000))) };
  },

  async "view-order"(transaction, input, { principal, refuse }) {
    const order = await transaction.get(`order/${input.order}`);
    return order?.owner === principal ? order : refuse("unknown-order");
  },

  async "preview-card"(transaction, { product: id, recipient, message }, { refuse }) {
    const product = (await transaction.get(`product/${id}`)) ?? refuse("unknown-product");
    const template = "Dear {{ recipient }},\n{{ message }}\nEnjoy your {{ product.name }}!";
    return { card: render(template, { recipient, message, product }) };
  },

  async "read-manual"(transaction, { file }, { refuse }) {
    const files = (await transaction.get("files/shop")) ?? {};
    const path = resolvePath(`${MANUALS_FOLDER}${file}`);
    const text = path.startsWith(MANUALS_FOLDER) ? files[path] : undefined;
    return text === undefined ? refuse("unknown-manual") : { path, text };
  },

  async "sign-up"(transaction, { handle, profile }, { refuse }) {
    if (await transaction.get(`member/${handle}`)) return refuse("handle-taken");
    const { name, city = "", newsletter = false } = profile;
    const member = { name, city, newsletter, ...NEW_MEMBER };
    await transaction.create(`member/${handle}`, member);
    return member;
  },

  async "print-label"(transaction, { product, recipient, address }, { refuse }) {
    if (!(await transaction.get(`product/${product}`))) return refuse("unknown-product");
    const fit = (row: string): string => row.slice(0, LABEL_WIDTH).padEnd(LABEL_WIDTH);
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
    const literal = term.replaceAll("\\", "\\\\").replaceAll("'", "''");
    const found = select(catalog, `name contains '${literal}' and listed = 1 and price <= ${priceMax}`);
    return { products: found.map(({ id }) => id) };
  },

  async "share-product"(transaction, { product, sender, subject, body }, { refuse }) {
    if (!(await transaction.get(`product/${product}`))) return refuse("unknown-product");
    const oneLine = (text: string): string => text.replace(/\r\n|[\r\n]/g, " ");
    return { head: `From: ${oneLine(sender)}\r\nSubject: ${oneLine(subject)}`, body };
  },

  async "gift-card-balance"(transaction, input, { refuse }) {
    const card = await transaction.get(`gift-card/${input.card}`);
    return card && card.pin === input.pin ? { balance: card.balance } : refuse("wrong-pin");
  },
});
