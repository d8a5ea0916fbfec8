/** Query inputs shared by the page's first paint and the panel, so that the panel finds the result in the cache. */
import { urlText } from "@/ui/forms/url-state";

export const deliveriesInput = { limit: 100 };

export const deliveriesPerPage = 25;

export const deliveriesParsers = { after: urlText() };

/** One more than a page, to learn whether there is another. `after`: the last delivery of the page before. */
export const deliveriesPageInput = ({ after }: { after: string }): { limit: number; after?: string } => ({
  limit: deliveriesPerPage + 1,
  ...(after !== "" && { after }),
});
