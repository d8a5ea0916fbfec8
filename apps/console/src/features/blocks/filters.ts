/** The filters of the page, kept in the URL so that a link shows what its sender saw. Pure. */
import type { inferParserType } from "nuqs/server";
import { urlChoice, urlText } from "../../ui/forms/url-state.ts";
import { causeTitle, type Sender, senderTypes, typeOf } from "./words.ts";

export const blockFilters = {
  text: urlText(),
  type: urlChoice(senderTypes),
  source: urlChoice(["quarantine", "manual"]),
};
export type BlockFilters = inferParserType<typeof blockFilters>;

type Causes = readonly { readonly requestId: string | null; readonly reason: string }[];

export function matches({ text, type, source }: BlockFilters, sender: Sender, causes: Causes): boolean {
  if (type !== "" && typeOf(sender) !== type) return false;
  if (source !== "" && !causes.some(({ requestId }) => (requestId === null) === (source === "manual"))) return false;
  const searched = [sender.name, ...causes.flatMap(({ requestId, reason }) => [requestId ?? "", causeTitle(reason)])];
  return searched.some((each) => each.toLowerCase().includes(text.toLowerCase())) || isInNetwork(text, sender.name);
}

/** A search for an IPv4 address finds the networks that contain it. */
function isInNetwork(address: string, network: string): boolean {
  const [first = "", bits] = network.split("/");
  const numberOf = (text: string): number =>
    /^\d+(\.\d+){3}$/.test(text) ? text.split(".").reduce((sum, part) => sum * 256 + Number(part), 0) : Number.NaN;
  const size = 2 ** (32 - Number(bits));
  return Math.floor(numberOf(address) / size) === Math.floor(numberOf(first) / size);
}
