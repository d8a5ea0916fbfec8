/** Mutants share a thread, so one that pollutes a prototype or sets a global variable must not affect the next. */

const CLASSES = [Object, Function, Array, String, Number, Boolean, Map, Set, Promise, RegExp, Error];
const OWNERS: readonly object[] = [globalThis, JSON, Math, ...CLASSES, ...CLASSES.map(({ prototype }) => prototype)];
const { defineProperty, deleteProperty, getOwnPropertyDescriptor, ownKeys } = Reflect;
const isSame = Object.is;

/** Returns a function that gives the built-in objects their present properties back. */
export function saveBuiltIns(): () => void {
  const saved = OWNERS.map((owner) => ({
    owner,
    properties: new Map<string | symbol, PropertyDescriptor>(
      ownKeys(owner).map((key) => [key, Object.setPrototypeOf(getOwnPropertyDescriptor(owner, key), null)]),
    ),
  }));
  return () => {
    for (const { owner, properties } of saved) {
      for (const key of ownKeys(owner)) if (!properties.has(key)) deleteProperty(owner, key);
      for (const [key, property] of properties)
        if ("value" in property && !isSame(getOwnPropertyDescriptor(owner, key)?.value, property.value))
          defineProperty(owner, key, property);
    }
  };
}
