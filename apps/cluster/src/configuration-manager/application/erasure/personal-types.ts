/** Which deletions lead to an erasure, according to the deployed contracts. Pure. */
import {
  ACCOUNT_TYPES,
  type ContractJson,
  CREDENTIAL,
  isAccountObject,
  isReserved,
  keyOfObject,
  maskedFieldsOf,
  objectName,
  typeOfObject,
  userOf,
} from "@redoubt/application/internal";
import { isAbsent } from "@redoubt/shared";
import { userTypesOf } from "../../access/end-users/user-types.ts";

export interface Write {
  readonly object: string;
  readonly number: number;
  readonly bytes: string;
}

interface Deleted {
  readonly object: string;
  readonly version: number;
  readonly user: string | null;
}

const USER = "{$user}";
const EXTERNAL = `${CREDENTIAL}/oidc~`;

export class PersonalTypes {
  /** The types whose deleted objects are erased. */
  readonly erased: ReadonlySet<string>;
  readonly #current: ContractJson;
  readonly #ofUsers: ReadonlySet<string>;
  readonly #accountDeletions: ReadonlySet<string>;
  /** The name templates that have the user's ID as one part. */
  readonly #templates: readonly (readonly string[])[];

  /** A field counts as sensitive if any version marks it, but only the current version can keep a type's history. */
  constructor(current: ContractJson, all: readonly ContractJson[]) {
    this.#current = current;
    const operations = all.flatMap((contract) => Object.values(contract.operations));
    const userTypes = all.flatMap(userTypesOf);
    this.#ofUsers = new Set(userTypes.map(({ type }) => type.type));
    const types = all.flatMap(({ objects }) => Object.values(objects));
    const masked = types.filter((type) => !isReserved(type.type) && maskedFieldsOf(type).length > 0);
    const accounts = all.some(({ users }) => users) ? [CREDENTIAL] : [];
    const personal = [...masked.map(({ type }) => type), ...this.#ofUsers, ...accounts];
    this.erased = new Set(personal.filter((type) => !current.objects[type]?.keepHistory));
    this.#accountDeletions = new Set(
      operations.flatMap(({ name, account }) => (account?.action === "delete" ? name : [])),
    );
    const templates = [
      ...operations.flatMap(({ access }) => access.flatMap(({ object }) => (isReserved(object) ? [] : object))),
      ...userTypes.flatMap(({ type, idField }) => (idField === undefined ? `${type.type}/${USER}` : [])),
      ...ACCOUNT_TYPES.map((type) => `${type}/${USER}`),
    ].map((template) => template.replace(/\{(?!\$user\})[^}]*\}/g, "{}"));
    this.#templates = [...new Set(templates)].map((each) => each.split("/")).filter((parts) => parts.includes(USER));
  }

  keepsHistory(object: string): boolean {
    return this.#current.objects[typeOfObject(object)]?.keepHistory === true;
  }

  /** With an account goes whatever its request deletes, and the past of a user object that it only anonymises. */
  deletedBy({ operation, principal }: { operation: string; principal: string }, writes: readonly Write[]): Deleted[] {
    const credential = writes.find(({ object }) => typeOfObject(object) === CREDENTIAL);
    const account = credential && this.#accountDeletions.has(operation) ? keyOfObject(credential.object) : undefined;
    const isErased = ({ object, bytes }: Write): boolean => {
      const type = typeOfObject(object);
      // Enabling an identity provider's user deletes the credential that refused them.
      if (account === undefined) return this.erased.has(type) && isAbsent(bytes) && !object.startsWith(EXTERNAL);
      if (isReserved(type)) return isAccountObject(object);
      return !this.keepsHistory(object) && (isAbsent(bytes) || this.#ofUsers.has(type));
    };
    const user = account ?? userOf(principal) ?? null;
    return writes
      .filter((write) => write.number > 1 && isErased(write))
      .map(({ object, number }) => ({ object, version: number, user }));
  }

  /** The objects whose names follow from a user's ID alone. */
  namesOf(user: string): string[] {
    return this.#templates.flatMap(([type = "", ...key]) => (key.length === 1 ? objectName(type, user) : []));
  }

  /** Where to look for these users' objects whose keys have further parts. */
  prefixesOf(users: readonly string[]): string[] {
    const prefixes = this.#templates.flatMap(([type = "", first, ...rest]) => {
      if (rest.length === 0) return [];
      return first === USER ? users.map((user) => `${objectName(type, user)}/`) : `${type}/`;
    });
    return [...new Set(prefixes)];
  }

  /** The IDs that a name has where a template has the user's. */
  usersIn(object: string): string[] {
    const parts = object.split("/");
    return this.#templates.flatMap((template) => {
      const isMatch = template[0] === parts[0] && template.length === parts.length;
      return isMatch ? parts.filter((_, at) => template[at] === USER) : [];
    });
  }
}
