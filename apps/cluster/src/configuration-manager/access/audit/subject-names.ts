/** An entry's subject stays an ID, by which programs find it. Its summary gets the subject's name. Pure. */

/** Undefined for a subject that is a name already, or that is unknown. Never rejects. */
export type SubjectName = (action: string, subject: string) => Promise<string | undefined>;

const UUID = /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;

/** Puts the name after the ID, which a summary gives in full or by its first 12 digits. A UUID is shortened. */
export function withName(summary: string, subject: string, name: string | undefined): string {
  if (name === undefined) return summary;
  const words = summary.split(" ");
  const at = words.findIndex((word) => [subject, subject.slice(0, 12)].includes(word.replace(/[:,]$/, "")));
  const word = words[at];
  if (word === undefined) return summary;
  const [, id = "", end] = /^(.*?)([:,]?)$/.exec(word) ?? [];
  words[at] = `${UUID.test(id) ? id.slice(0, 8) : id} (${name})${end}`;
  return words.join(" ");
}
