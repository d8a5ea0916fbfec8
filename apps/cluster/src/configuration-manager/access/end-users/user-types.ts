/** Finds out from a contract which objects stand for end users, and under which names a search finds them. Pure. */
import {
  type ContractJson,
  isReserved,
  type ObjectContract,
  storedEntry,
  type UniqueEntry,
  uniqueName,
} from "@redoubt/application/internal";

export interface UserType {
  readonly type: ObjectContract;
  /** The field with the user's ID, by which a login names it. Absent: the key is the ID. */
  readonly idField?: string;
}

export function userTypesOf({ objects, operations }: ContractJson): UserType[] {
  const found = new Map<string, UserType>();
  for (const { access, account } of Object.values(operations)) {
    const [, result, idField] = /^\{([\w-]+)\.(.+)\}$/.exec(account?.action === "login" ? account.user : "") ?? [];
    for (const { object, as } of access) {
      const [name = ""] = object.split("/");
      const type = objects[name];
      if (!type || isReserved(name)) continue;
      const isKeyedById =
        object === `${name}/{$user}` || (account?.action === "register" && object === `${name}/{$new}`);
      if (isKeyedById) found.set(name, { type });
      else if (idField !== undefined && as === result && !found.has(name)) found.set(name, { type, idField });
    }
  }
  return [...found.values()];
}

/** Most applications store addresses in lower case, and a customer number may be a number. */
export const spellingsOf = (text: string): (string | number)[] => [
  ...new Set([text, text.toLowerCase(), ...(/^\d{1,15}$/.test(text) ? [Number(text)] : [])]),
];

/** The index objects that would name the holder of this value. Values of several fields are separated by commas. */
export function holdersOf(type: ObjectContract, entry: UniqueEntry, text: string): string[] {
  const { fields } = entry;
  const parts = fields.length === 1 ? [text] : text.split(/\s*,\s*/);
  if (parts.length !== fields.length) return [];
  return parts
    .reduce<unknown[][]>((rows, part) => rows.flatMap((row) => spellingsOf(part).map((each) => [...row, each])), [[]])
    .map((values) => uniqueName(type.type, storedEntry(type, entry), values));
}
