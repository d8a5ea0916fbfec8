/** The initial accounts for the baseline servers that implement the bank's transfer themselves. */
import type { ContractJson } from "@redoubt/application/internal";

export interface Balance {
  readonly checking: number;
  readonly savings: number;
}

export const openingBalances = ({ genesis }: ContractJson): ReadonlyMap<number, Balance> =>
  new Map(
    genesis.map(({ object, value }) => {
      const { checking, savings } = value as Balance;
      return [Number(object.slice(object.indexOf("/") + 1)), { checking, savings }];
    }),
  );
