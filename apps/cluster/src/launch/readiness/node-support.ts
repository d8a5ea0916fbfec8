/** The sandbox relies on the permission model of Node.js, whose holes are fixed only in maintained versions. */

/** From the release schedule of Node.js. */
const END_OF_LIFE: Readonly<Record<number, string>> = { 26: "2029-04-30" };

export function warnAboutNode(print: (line: string) => void, version = process.versions.node, now = Date.now()): void {
  const major = Number.parseInt(version, 10);
  const end = END_OF_LIFE[major];
  if (end === undefined || now <= Date.parse(end)) return;
  print(
    `warning: Node.js ${major} has had no security fixes since ${end}, and the sandbox relies on its permission model. ` +
      "For production, use a maintained LTS version (see docs/start/installation.md#requirements)",
  );
}
