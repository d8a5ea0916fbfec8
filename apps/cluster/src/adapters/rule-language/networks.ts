/** `address.inNetwork("192.0.2.0/24")`, with the network parsed once. */
import type { ASTNode } from "@marcbachmann/cel-js";
import { normaliseAddress } from "@redoubt/protocol";
import { parseIpAddress } from "@redoubt/shared";
import { Fault } from "./values.ts";

/** Groups of 16 bits: two for IPv4, and the first four for IPv6, because a host is identified by its /64. */
function groupsOf(text: string): readonly number[] | undefined {
  const address = parseIpAddress(text.endsWith("/64") ? text.slice(0, -3) : text);
  if (address === undefined) return undefined;
  if (address.includes(":")) return normaliseAddress(address).split(":", 4).map(hexadecimal);
  const [first = 0, second = 0, third = 0, fourth = 0] = address.split(".").map(Number);
  return [first * 256 + second, third * 256 + fourth];
}

const hexadecimal = (group: string): number => Number.parseInt(group, 16);

/** All rules test the same address, one after the other. */
let last: { readonly text: string; readonly groups: readonly number[] | undefined } | undefined;

function cachedGroupsOf(text: string): readonly number[] | undefined {
  if (last?.text !== text) last = { text, groups: groupsOf(text) };
  return last.groups;
}

/** An address's first 32 bits, as a number. It does not tell IPv4 from IPv6. */
export function leadingBitsOf(text: string): number | undefined {
  const groups = cachedGroupsOf(text);
  return groups && (groups[0] as number) * 0x10000 + (groups[1] as number);
}

/** The {@link leadingBitsOf} the addresses of a valid network. */
export function leadingBitsRange(network: string): { readonly min: number; readonly max: number } {
  const [written = "", length = "32"] = network.split("/");
  const size = 2 ** Math.max(0, 32 - Number(length));
  const min = Math.floor((leadingBitsOf(written) ?? 0) / size) * size;
  return { min, max: min + size - 1 };
}

/** The test returns undefined for a string that is not an address. */
export function compileNetwork(node: ASTNode, network: string): (address: string) => boolean | undefined {
  const [written = "", length, ...rest] = network.split("/");
  const wanted = groupsOf(written);
  if (!wanted || rest.length > 0) throw new Fault(node, "expected a network such as 192.0.2.0/24 or 2001:db8::/48");
  const bitsMax = 16 * wanted.length;
  const bits = length === undefined ? bitsMax : Number(length);
  if (!/^\d+$/.test(length ?? "0") || bits > bitsMax)
    throw new Fault(node, `expected a prefix length from 0 to ${bitsMax}`);
  const shifts = wanted.map((_, index) => Math.min(16, Math.max(0, 16 * (index + 1) - bits)));
  return (text) => {
    const groups = cachedGroupsOf(text);
    if (groups?.length !== wanted.length) return groups && false;
    for (let index = 0; index < groups.length; index++)
      if (((groups[index] as number) ^ (wanted[index] as number)) >> (shifts[index] as number) !== 0) return false;
    return true;
  };
}
