/** The accounts with which the servers begin that do the bank's transfer in a way of their own. */
import type { ContractJson } from "@redoubt/application";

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
