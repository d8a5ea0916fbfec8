/**
 * Gives this process the time zone and the default locale that application code has in a cluster: UTC and en-US. Node.js
 * cannot change its default locale once it runs, so the functions that use it are wrapped.
 */

const LOCALE = "en-US";
/** Methods that take locales, with the position of that parameter. */
const METHODS: readonly (readonly [owner: object, name: string, position: number])[] = [
  [String.prototype, "localeCompare", 1],
  [String.prototype, "toLocaleLowerCase", 0],
  [String.prototype, "toLocaleUpperCase", 0],
  [Number.prototype, "toLocaleString", 0],
  [BigInt.prototype, "toLocaleString", 0],
  [Date.prototype, "toLocaleString", 0],
  [Date.prototype, "toLocaleDateString", 0],
  [Date.prototype, "toLocaleTimeString", 0],
];

type Callable = (...values: unknown[]) => unknown;

let hasCheckedLocale = false;
let hasWarned = false;

export function useClusterTimeZoneAndLocale(): void {
  if (process.env.TZ !== "UTC") {
    process.env.TZ = "UTC";
    warnUnlessUtc();
  }
  if (hasCheckedLocale) return;
  hasCheckedLocale = true;
  if (new Intl.NumberFormat().resolvedOptions().locale !== LOCALE) replaceDefaultLocale();
}

/** A worker thread cannot change its time zone. */
function warnUnlessUtc(): void {
  if (hasWarned || [0, 6].every((month) => new Date(2026, month).getTimezoneOffset() === 0)) return;
  hasWarned = true;
  process.emitWarning("Application code runs in UTC in a cluster, but not in this thread: run the tests with TZ=UTC.");
}

/** The default is also the fallback for a locale that is not supported. */
function withLocale(values: readonly unknown[], position: number): unknown[] {
  const changed = [...values];
  changed[position] = [...Intl.getCanonicalLocales(values[position] as string[] | undefined), LOCALE];
  return changed;
}

function wrap(owner: object, name: string, handler: ProxyHandler<Callable>): void {
  Reflect.set(owner, name, new Proxy(Reflect.get(owner, name) as Callable, handler));
}

function replaceDefaultLocale(): void {
  const passingLocale = (position: number): ProxyHandler<Callable> => ({
    apply: (original, self, values) => Reflect.apply(original, self, withLocale(values, position)),
    construct: (original, values, target) => Reflect.construct(original, withLocale(values, position), target),
  });
  for (const [owner, name, position] of METHODS) wrap(owner, name, passingLocale(position));
  for (const name of Object.getOwnPropertyNames(Intl))
    if (Reflect.get(Intl, name).supportedLocalesOf) wrap(Intl, name, passingLocale(0));
  for (const name of Object.getOwnPropertyNames(Temporal)) {
    const { prototype } = Reflect.get(Temporal, name);
    if (prototype) wrap(prototype, "toLocaleString", passingLocale(0));
  }
  // These end with the name of the time zone in the host's language.
  for (const name of ["toString", "toTimeString"])
    wrap(Date.prototype, name, {
      apply: (original, self) =>
        String(Reflect.apply(original, self, [])).replace(/GMT\+0000 \(.*\)$/, "GMT+0000 (Coordinated Universal Time)"),
    });
  Object.defineProperties(navigator, { language: { value: LOCALE }, languages: { value: [LOCALE] } });
}
