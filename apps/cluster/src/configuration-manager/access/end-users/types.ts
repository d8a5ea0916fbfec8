/** API types for the end users of the application. */

export interface EndUserSanction {
  step: "blocked" | "paused" | "slowed";
  /** What it means for the user, in a sentence. */
  effect: string;
  /** Why it was imposed, in a sentence. */
  cause: string;
  /** Null: until it is lifted. */
  until: string | null;
  /** The request that caused it; null for a manual block. */
  reference: string | null;
  /** Its name in the block list. Null for a slowdown, which the release of its request lifts. */
  block: string | null;
}

export interface EndUser {
  /** `user:ID`, or `anonymous:ADDRESS`. */
  principal: string;
  /** `ID`, `reference`, or the names of unique fields, which for a deleted account follow the word `former`. */
  foundBy: string;
  login: "password" | "identity-provider" | "disabled" | "deleted" | "none";
  /** The application's objects for this user. */
  objects: string[];
  /** The most severe first. */
  sanctions: EndUserSanction[];
}
