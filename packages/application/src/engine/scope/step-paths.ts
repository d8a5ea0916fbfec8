/** The paths that an access entry follows, into the input, the ticket or the result of an earlier entry. */
import { fieldsOf } from "../../model/names/paths.ts";
import type { PathStep } from "../../model/names/template.ts";
import type { Expression, Step } from "./plan.ts";

export type Path = readonly PathStep[];

const stepsIn = (each: Expression): Path[] => ("steps" in each ? [each.steps] : []);

/** Those that select its objects. */
export const pathsOf = ({ template, where, expressions: { min, max } }: Step): Path[] => [
  ...(template ? fieldsOf(template) : []),
  ...[min, max, ...where.map(([, value]) => value)].flatMap(stepsIn),
];

export const setPathsOf = ({ sets }: Step): Path[] => [...sets.values()].flatMap(stepsIn);
