/** Parses IP addresses in the forms that sockets, proxies and people write them, so that one host has one spelling. */

const IPV4 = /^(?:(?:25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)(?:\.(?!$)|$)){4}$/;
/** RFC 7239 also allows an obfuscated port, which starts with an underscore. */
const PORT = /:(?:\d{1,5}|_[\w.-]+)$/;
const ZONE = /%[\w.~%-]+$/;
const GROUP = /^[0-9a-f]{1,4}$/;
const GROUPS = 8;
const TEXT_LENGTH_MAX = 200;

/**
 * The address without port, brackets or zone; undefined if the text is not an address. An IPv4-mapped address becomes its IPv4
 * address, and IPv6 is written as RFC 5952 recommends. Without brackets, a last group is a port only if it cannot be part of the
 * address, or if it follows a complete IPv4-mapped address.
 */
export function parseIpAddress(text: string): string | undefined {
  const trimmed = text.trim().toLowerCase();
  if (IPV4.test(trimmed)) return trimmed;
  if (trimmed.length > TEXT_LENGTH_MAX) return undefined;
  const withoutPort = trimmed.replace(PORT, "");
  if (withoutPort.startsWith("[") && withoutPort.endsWith("]")) return parseBare(withoutPort.slice(1, -1));
  const host = parseBare(withoutPort);
  // No host is in 0.0.0.0/8, and `::ffff:0:…` starts an IPv4-translated address.
  const isIpv4Host = host !== undefined && IPV4.test(host) && !host.startsWith("0.");
  return isIpv4Host ? host : (parseBare(trimmed) ?? host);
}

function parseBare(text: string): string | undefined {
  if (IPV4.test(text)) return text;
  const groups = ipv6Groups(text.replace(ZONE, ""));
  if (!groups) return undefined;
  const isMapped = groups.slice(0, 6).join() === "0,0,0,0,0,65535";
  return isMapped ? groups.slice(6).flatMap(bytesOf).join(".") : formatIpv6(groups);
}

const bytesOf = (group: number): number[] => [group >> 8, group & 255];

function ipv6Groups(text: string): number[] | undefined {
  const lastAt = text.lastIndexOf(":") + 1;
  const last = text.slice(lastAt);
  const hexadecimal = IPV4.test(last) ? text.slice(0, lastAt) + asGroups(last) : text;
  const [left = [], right, ...more] = hexadecimal.split("::").map((half) => (half === "" ? [] : half.split(":")));
  const missing = GROUPS - left.length - (right?.length ?? 0);
  if (more.length > 0 || (right ? missing < 1 : missing !== 0)) return undefined;
  const groups = [...left, ...Array<string>(missing).fill("0"), ...(right ?? [])];
  return groups.every((group) => GROUP.test(group)) ? groups.map((group) => Number.parseInt(group, 16)) : undefined;
}

function asGroups(ipv4: string): string {
  const digits = ipv4.split(".").map((part) => Number(part).toString(16).padStart(2, "0"));
  return `${digits.slice(0, 2).join("")}:${digits.slice(2).join("")}`;
}

/** The first longest run of two or more zero groups becomes `::`. */
function formatIpv6(groups: readonly number[]): string {
  let longest = { start: 0, end: 0 };
  let start = 0;
  for (const [index, group] of groups.entries()) {
    if (group !== 0) start = index + 1;
    else if (index + 1 - start > longest.end - longest.start) longest = { start, end: index + 1 };
  }
  const texts = groups.map((group) => group.toString(16));
  if (longest.end - longest.start < 2) return texts.join(":");
  return `${texts.slice(0, longest.start).join(":")}::${texts.slice(longest.end).join(":")}`;
}
