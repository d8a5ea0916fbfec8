/**
 * Normalises client addresses for blocking, and matches them against the exempt list. An IPv6 host is identified by its
 * /64 prefix, because a client can use any address in it.
 */

/** 127.0.0.0/16: the cluster's own loopback nodes, and local clients that share those addresses. */
const ALWAYS_EXEMPT = "127.0.0.0/16";

/** Canonical form: `::ffff:1.2.3.4` → `1.2.3.4`; IPv6 → its first four groups with `::/64`; otherwise unchanged. */
export function normaliseAddress(address: string): string {
  const plain = address.trim().toLowerCase().slice(0, 64);
  const mapped = /^::ffff:(\d{1,3}(?:\.\d{1,3}){3})$/.exec(plain);
  if (mapped?.[1]) return mapped[1];
  if (!plain.includes(":")) return plain;
  const [head = "", tail] = (plain.split("%")[0] ?? "").split("::");
  const left = head === "" ? [] : head.split(":");
  const right = tail === undefined || tail === "" ? [] : tail.split(":");
  const zeros = Array.from({ length: Math.max(0, 8 - left.length - right.length) }, () => "0");
  const groups = [...left, ...(tail === undefined ? [] : zeros), ...right].slice(0, 4);
  return `${groups.map((group) => group.replace(/^0+(?=.)/, "")).join(":")}::/64`;
}

function ipv4Number(address: string): number | undefined {
  const parts = address.split(".");
  if (parts.length !== 4 || parts.some((part) => !/^\d{1,3}$/.test(part) || Number(part) > 255)) return undefined;
  return parts.reduce((number, part) => number * 256 + Number(part), 0);
}

/** The first 64 bits in groups of 16. The rest is ignored. */
const ipv6Groups = (normalised: string): number[] =>
  normalised
    .split("::")[0]
    ?.split(":")
    .map((group) => Number.parseInt(group, 16)) ?? [];

function isWithinIpv6(address: string, network: string, bits: number): boolean {
  if (!address.includes(":")) return false;
  const wanted = ipv6Groups(normaliseAddress(network));
  return ipv6Groups(address).every((group, index) => {
    const rest = 2 ** Math.min(16, Math.max(0, 16 * (index + 1) - bits));
    return Math.floor(group / rest) === Math.floor((wanted[index] ?? 0) / rest);
  });
}

/** `range` is an address, or a network `a.b.c.d/n` or `a:b::/n`. */
function isWithin(address: string, range: string): boolean {
  const ipv6 = /^([0-9a-f:]*:[0-9a-f:]*)\/(\d{1,3})$/i.exec(range);
  if (ipv6) return isWithinIpv6(address, ipv6[1] as string, Number(ipv6[2]));
  const slash = range.indexOf("/");
  const network = slash < 0 ? undefined : ipv4Number(range.slice(0, slash));
  if (network === undefined) return normaliseAddress(range) === address || range === address;
  const number = ipv4Number(address);
  const bits = Number(range.slice(slash + 1));
  if (number === undefined || !Number.isInteger(bits) || bits < 0 || bits > 32) return false;
  const size = 2 ** (32 - bits);
  return Math.floor(number / size) === Math.floor(network / size);
}

/** True for addresses that are never blocked. `exempt` lists nodes, trusted proxies and administrators' additions. */
export const isExempt = (address: string, exempt: readonly string[]): boolean =>
  isWithin(address, ALWAYS_EXEMPT) || exempt.some((range) => isWithin(address, range));

/** The canonical `bits`-bit network that contains a normalised address; undefined if there is none of that size. */
export function networkOf(address: string, bits: number): string | undefined {
  if (address.includes(":")) {
    if (bits > 64) return undefined;
    const groups = ipv6Groups(address).map((group, index) => {
      const size = 2 ** Math.min(16, Math.max(0, 16 * (index + 1) - bits));
      return (group - (group % size)).toString(16);
    });
    return `${groups.join(":")}::/${bits}`;
  }
  const number = ipv4Number(address);
  if (number === undefined || bits > 32) return undefined;
  const first = number - (number % 2 ** (32 - bits));
  return `${[24, 16, 8, 0].map((shift) => (first >>> shift) & 255).join(".")}/${bits}`;
}

/** The prefix length of a network that holds more than one host; undefined for a host. */
export function prefixLengthOf(name: string): number | undefined {
  const bits = Number(/\/(\d{1,3})$/.exec(name)?.[1]);
  return bits < (name.includes(":") ? 64 : 32) ? bits : undefined;
}

/** Canonical form of an address or CIDR network: `192.0.2.7/24` → `192.0.2.0/24`, `192.0.2.7/32` → `192.0.2.7`. */
export function normaliseRange(range: string): string {
  const address = normaliseAddress(range.split("/")[0] ?? "");
  const bits = prefixLengthOf(range);
  return (bits === undefined ? undefined : networkOf(address, bits)) ?? address;
}

/** True when every address of `inner` lies in `outer`. Each is an address or a network. */
export function covers(outer: string, inner: string): boolean {
  const isLarger = (prefixLengthOf(inner) ?? 128) < (prefixLengthOf(outer) ?? 128);
  return !isLarger && isWithin(normaliseAddress(inner.split("/")[0] ?? ""), normaliseRange(outer));
}

/** The exempt address or network that a block of `range` would reach, if any. */
export const exemptWithin = (range: string, exempt: readonly string[]): string | undefined =>
  [ALWAYS_EXEMPT, ...exempt].find((other) => covers(range, other) || covers(other, range));
