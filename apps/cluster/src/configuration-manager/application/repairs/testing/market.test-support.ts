/** A small application with plain accesses, a lookup, a count, a query, unique values, deletions and effects. */
import { compileContract, defineContract, defineExecution, prepareAcceptance } from "@redoubt/application/internal";
import { z } from "zod";

const key = z.string().max(20);
const amount = z.int().min(0);
const refusals = { no: { status: 409, title: "Not possible", detail: "Not possible." } };
const account = (field: string) => ({ object: `account/{${field}}`, mode: "write" }) as const;

const definition = defineContract({
  name: "market",
  title: "Market",
  version: 1,
  effects: {
    receipt: { kind: "webhook", payload: z.strictObject({ amount }) },
    bonus: { kind: "operation", operation: "mint" },
  },
  objects: {
    account: { key: "{id}", schema: z.strictObject({ balance: amount }) },
    item: {
      key: "{id}",
      schema: z.strictObject({ name: key, owner: key, price: amount }),
      unique: [["name"]],
      indexes: { byOwner: { by: ["owner"], order: ["price"] } },
    },
  },
  operations: {
    open: {
      title: "Open",
      input: z.strictObject({ id: key }),
      output: z.null(),
      access: [{ object: "account/{id}", mode: "create" }],
      refusals,
    },
    mint: {
      title: "Mint",
      allow: ["scheduler"],
      input: z.strictObject({ to: key, amount }),
      output: z.null(),
      access: [account("to")],
      refusals,
    },
    pay: {
      title: "Pay",
      input: z.strictObject({ from: key, to: key, amount }),
      output: amount,
      access: [account("from"), account("to")],
      refusals,
    },
    donate: {
      title: "Donate everything",
      input: z.strictObject({ from: key }),
      output: z.null(),
      access: [account("from")],
      effects: { receipt: { max: 1 }, bonus: { max: 1 } },
      refusals,
    },
    promise: {
      title: "Promise a bonus in as many seconds as the balance",
      input: z.strictObject({ to: key }),
      output: z.null(),
      access: [account("to")],
      effects: { receipt: { max: 1 }, bonus: { max: 1 } },
      refusals,
    },
    offer: {
      title: "Offer",
      input: z.strictObject({ id: key, name: key, owner: key, price: amount }),
      output: z.null(),
      access: [
        { find: "item", where: { name: "{name}" }, as: "rival" },
        { query: "item", where: { owner: "{owner}" }, limit: 0, count: true, as: "mine" },
        { object: "item/{id}", mode: "create", as: "item" },
      ],
      refusals,
    },
    // It does not look for a rival, so it fails if the name is taken.
    rename: {
      title: "Rename",
      input: z.strictObject({ id: key, name: key }),
      output: z.null(),
      access: [{ object: "item/{id}", mode: "write", as: "item" }],
      refusals,
    },
    buy: {
      title: "Buy the cheapest item",
      input: z.strictObject({ owner: key, buyer: key }),
      output: z.null(),
      access: [
        { query: "item", where: { owner: "{owner}" }, limit: 1, mode: "delete", as: "cheapest" },
        account("buyer"),
      ],
      refusals,
    },
  },
});

export const handlers = defineExecution<typeof definition>({
  async open(transaction, { id }, context) {
    if (await transaction.get(`account/${id}`)) context.refuse("no");
    await transaction.create(`account/${id}`, { balance: 10 });
    return null;
  },
  async mint(transaction, { to, amount }, context) {
    const { balance } = (await transaction.get(`account/${to}`)) ?? context.refuse("no");
    transaction.set(`account/${to}`, { balance: balance + amount });
    return null;
  },
  async pay(transaction, { from, to, amount }, context) {
    const source = (await transaction.get(`account/${from}`)) ?? context.refuse("no");
    const target = (await transaction.get(`account/${to}`)) ?? context.refuse("no");
    if (from === to || source.balance < amount) context.refuse("no");
    transaction.set(`account/${from}`, { balance: source.balance - amount });
    transaction.set(`account/${to}`, { balance: target.balance + amount });
    return source.balance - amount;
  },
  async donate(transaction, { from }, context) {
    const { balance } = (await transaction.get(`account/${from}`)) ?? context.refuse("no");
    transaction.set(`account/${from}`, { balance: 0 });
    transaction.emit("receipt", { amount: balance });
    transaction.emit("bonus", { to: from, amount: 1 });
    return null;
  },
  async promise(transaction, { to }, context) {
    const { balance } = (await transaction.get(`account/${to}`)) ?? context.refuse("no");
    transaction.emit("receipt", { amount: 1 }, { at: 1_000 * balance });
    transaction.emit("bonus", { to, amount: 1 }, { at: 1_000 * balance });
    return null;
  },
  async offer(transaction, { id, ...item }, context) {
    if (context.data.rival || context.data.item || context.data.mine.count >= 3) context.refuse("no");
    await transaction.create(`item/${id}`, item);
    return null;
  },
  rename(transaction, { id, name }, context) {
    transaction.set(`item/${id}`, { ...(context.data.item ?? context.refuse("no")), name });
    return null;
  },
  async buy(transaction, { buyer }, context) {
    const item = context.data.cheapest[0] ?? context.refuse("no");
    const { balance } = (await transaction.get(`account/${buyer}`)) ?? context.refuse("no");
    if (balance < item.price) context.refuse("no");
    transaction.set(`account/${buyer}`, { balance: balance - item.price });
    await transaction.delete(context.nameOf(item));
    return null;
  },
});

const compiled = compileContract(definition);
if (!compiled.ok) throw new Error(JSON.stringify(compiled.error));
export const contract = compiled.value;

/** Only the built-in checks apply. */
const routine = { accept: (view: { readonly effects: unknown }) => void view.effects, refusals: { no: () => true } };
const prepared = prepareAcceptance(
  contract,
  Object.fromEntries(Object.keys(definition.operations).map((name) => [name, routine])),
);
if (!prepared.ok) throw new Error(JSON.stringify(prepared.error));
export const acceptance = prepared.value;
