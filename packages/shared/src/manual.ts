/**
 * A message refers to the manual as "see docs/operate/hosts.md#tokens", and lint checks that the page and the section
 * exist. The console shows such a reference as a link, and the command line as the path of the installed file.
 */

const REFERENCE = /(?<=\b[Ss]ee )(docs\/[a-z]+\/[a-z-]+\.md(?:#[a-z0-9-]+)?)/;

/** The text in parts, with each reference replaced by what `show` makes of it. */
export function mapManualReferences<Shown>(text: string, show: (reference: string) => Shown): (string | Shown)[] {
  return text.split(REFERENCE).map((part, index) => (index % 2 === 1 ? show(part) : part));
}

/** Completes the references, so that they can be opened from any folder. `root` is the folder that contains `docs`. */
export const withManualPaths = (text: string, root: string): string =>
  mapManualReferences(text, (reference) => `${root}/${reference}`).join("");
