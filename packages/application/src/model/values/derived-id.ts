/** `context.id(label)`: the same on every attempt of a request, because all attempts have one seed. */
export const derivedId = (sha256: (text: string) => string, seed: string, label: string): string =>
  sha256(`${seed}\n${label}`).slice(0, 32);
