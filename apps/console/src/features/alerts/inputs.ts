/** Query inputs shared by the page's first paint and the panel, so that the panel finds the result in the cache. */
export const deliveriesInput = { limit: 100 };
