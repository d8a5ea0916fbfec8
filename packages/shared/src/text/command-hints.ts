/** Messages suggest commands as `redoubt status`. A terminal shows them in the form that runs there. */

export interface Invocation {
  /** What starts Redoubt, such as `npx redoubt`. */
  readonly program: string;
  /** Variables that select the same cluster, each followed by a space. */
  readonly variables: string;
  /** The first words of all commands. */
  readonly names: readonly string[];
}

const HINT = /(?<=^|[\s(`])(?<!npx |-- )redoubt (?=([a-z-]+))/g;
const NAMES_ITS_TARGET = /--(data|url) |\bon (that|its|each|every|an?|the)( \S+){0,2} host\b|\bthere:/i;

export const withRunnableCommands = (text: string, { program, variables, names }: Invocation): string =>
  text.replace(/.+/g, (line) =>
    line.replace(HINT, (hint, name: string) =>
      names.includes(name) ? `${NAMES_ITS_TARGET.test(line) ? "" : variables}${program} ` : hint,
    ),
  );
