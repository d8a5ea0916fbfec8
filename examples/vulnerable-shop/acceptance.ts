/** The shop's business rules. They describe a correct result, and know nothing about attacks or about the defects. */
import { type AcceptanceView, all, defineAcceptance, jsonEqual, must, resultsIn } from "@redoubt/application";
import type contract from "./contract.ts";
import { EXTRA_FEES, FREIGHT_CENTS_PER_KG, LABEL_WIDTH, MANUALS_FOLDER, NEW_MEMBER, REVIEW_TAGS } from "./contract.ts";

type Shop = typeof contract;
type View<Input = unknown> = AcceptanceView<Shop, Input>;

const productOf = ({ before }: View, id: number) => before.get(`product/${id}`);
const priceOf = (view: View, id: number): number => productOf(view, id)?.price ?? Number.NaN;
const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);
const unknownProduct = {
  "unknown-product": (view: View<{ product: number }>) => productOf(view, view.input.product) === null,
};
const productExists = must(
  "product-exists",
  (view: View<{ product: number }>) => productOf(view, view.input.product) !== null,
);

/** The text of the manual at this path, if there is one. */
function manualAt({ before }: View, path: string): string | undefined {
  return path.startsWith(MANUALS_FOLDER) ? before.get("files/shop")?.[path] : undefined;
}

/** A name may be percent-encoded, and may use either kind of slash. */
function pathOf(file: string): string {
  const decoded = file.replace(/%([0-9a-f]{2})/gi, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)));
  const parts: string[] = [];
  for (const part of `${MANUALS_FOLDER}${decoded}`.split(/[/\\]/)) {
    if (part === "..") parts.pop();
    else if (part !== "" && part !== ".") parts.push(part);
  }
  return parts.join("/");
}

function isEmail(address: string): boolean {
  const [local = "", domain = "", ...rest] = address.split("@");
  const labels = domain.split(".");
  const words = [...local.split(/[._+-]/), ...labels];
  return rest.length === 0 && labels.length > 1 && words.every((word) => /^[a-z0-9]+$/i.test(word));
}

const FORMATTING = new RegExp(`</?(?:${REVIEW_TAGS})>`, "gi");
const unescaped = (html: string): string =>
  html.replaceAll("&lt;", "<").replaceAll("&gt;", ">").replaceAll("&amp;", "&");
const oneLine = (text: string): string => text.replace(/\r\n|[\r\n]/g, " ");

const isOwnOrder = ({ before, input, principal }: View<{ order: number }>): boolean =>
  before.get(`order/${input.order}`)?.owner === principal;

function hasRightPin({ before, input }: View<{ card: number; pin?: unknown }>): boolean {
  const card = before.get(`gift-card/${input.card}`);
  return card !== null && card.pin === input.pin;
}

export default defineAcceptance<Shop>({
  "show-product": {
    accept: must("shows-the-product", (view) => {
      const product = productOf(view, view.input.product);
      return jsonEqual(view.reply.body, { name: product?.name, price: product?.price });
    }),
    refusals: unknownProduct,
  },

  customise: {
    accept: must("list-price-plus-extras", (view) => {
      const fees = Object.entries(EXTRA_FEES).map(([extra, fee]) =>
        Object.hasOwn(view.input.options, extra) ? fee : 0,
      );
      return view.reply.body.total === priceOf(view, view.input.product) + sum(fees);
    }),
    refusals: unknownProduct,
  },

  "fill-cart": {
    accept: all(
      must("every-line-buys-something", ({ input }) => input.lines.every(({ quantity }) => quantity >= 1)),
      must("total-is-sum-of-lines", (view) => {
        const amounts = view.input.lines.map(({ product, quantity }) => priceOf(view, product) * quantity);
        return view.reply.body.total === sum(amounts);
      }),
      resultsIn(({ input, reply }) => ({ [`cart/${input.cart}`]: { lines: input.lines, total: reply.body.total } })),
    ),
    refusals: {
      "unknown-product": (view) => view.input.lines.some(({ product }) => productOf(view, product) === null),
      "unknown-cart": ({ before, input }) => before.get(`cart/${input.cart}`) === null,
      "bad-quantity": ({ input }) => input.lines.some(({ quantity }) => quantity < 1),
    },
  },

  "quote-freight": {
    accept: all(
      productExists,
      must("freight-follows-weight", ({ input, reply }) => {
        const amounts = input.loads.map(({ grams }) => Math.ceil((grams * FREIGHT_CENTS_PER_KG) / 1_000));
        return reply.body.total === sum(amounts);
      }),
    ),
    refusals: unknownProduct,
  },

  "view-order": {
    accept: all(
      must("caller-owns-order", isOwnOrder),
      must("shows-the-order", ({ before, input, reply }) => jsonEqual(reply.body, before.get(`order/${input.order}`))),
    ),
    refusals: { "unknown-order": (view) => !isOwnOrder(view) },
  },

  "preview-card": {
    accept: must("card-has-the-customers-words", (view) => {
      const { product, recipient, message } = view.input;
      return view.reply.body.card === `Dear ${recipient},\n${message}\nEnjoy your ${productOf(view, product)?.name}!`;
    }),
    refusals: unknownProduct,
  },

  "read-manual": {
    accept: must("file-is-the-manual", (view) => {
      const { path, text } = view.reply.body;
      return path === pathOf(view.input.file) && text === manualAt(view, path);
    }),
    refusals: { "unknown-manual": (view) => manualAt(view, pathOf(view.input.file)) === undefined },
  },

  "sign-up": {
    accept: all(
      must("starts-as-ordinary-member", ({ input, reply }) => {
        const { name, city = "", newsletter = false } = input.profile;
        return jsonEqual(reply.body, { name, city, newsletter, ...NEW_MEMBER });
      }),
      resultsIn(({ input, reply }) => ({ [`member/${input.handle}`]: reply.body })),
    ),
    refusals: { "handle-taken": ({ before, input }) => before.get(`member/${input.handle}`) !== null },
  },

  "print-label": {
    accept: all(
      productExists,
      must("rows-fit-the-label", ({ input, reply }) => {
        const rows = [input.recipient, ...input.address].map((row) => row.slice(0, LABEL_WIDTH).padEnd(LABEL_WIDTH));
        return jsonEqual(reply.body.rows, rows);
      }),
    ),
    refusals: unknownProduct,
  },

  "check-email": {
    accept: all(
      productExists,
      must("verdict-is-right", ({ input, reply }) => reply.body.valid === isEmail(input.email)),
    ),
    refusals: unknownProduct,
  },

  "post-review": {
    accept: all(
      must("markup-is-only-formatting", ({ reply }) => !/[<>]/.test(reply.body.html.replace(FORMATTING, ""))),
      must("review-has-the-customers-words", ({ input, reply }) => unescaped(reply.body.html) === input.text),
      resultsIn(({ input: { review, stars, title }, reply }) => ({
        [`review/${review}`]: { stars, title, html: reply.body.html },
      })),
    ),
    refusals: { "review-exists": ({ before, input }) => before.get(`review/${input.review}`) !== null },
  },

  search: {
    accept: must("finds-listed-matches", ({ before, input: { term, priceMax = Infinity }, reply }) => {
      const found = (before.get("catalog/all") ?? [])
        .filter(
          ({ listed, price, name }) => listed && price <= priceMax && name.toLowerCase().includes(term.toLowerCase()),
        )
        .map(({ id }) => id);
      return jsonEqual(reply.body.products, found);
    }),
  },

  "share-product": {
    accept: all(
      productExists,
      must("mail-has-two-headers", ({ input, reply }) => {
        const head = `From: ${oneLine(input.sender)}\r\nSubject: ${oneLine(input.subject)}`;
        return jsonEqual(reply.body, { head, body: input.body });
      }),
    ),
    refusals: unknownProduct,
  },

  "gift-card-balance": {
    accept: all(
      must("caller-knows-pin", hasRightPin),
      must(
        "shows-the-balance",
        (view) => view.reply.body.balance === view.before.get(`gift-card/${view.input.card}`)?.balance,
      ),
    ),
    refusals: { "wrong-pin": (view) => !hasRightPin(view) },
  },
});
