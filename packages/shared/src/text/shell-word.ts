/** Commands that messages tell people to type: a name with blanks or quotes stays one word there. */
export const shellWord = (text: string): string =>
  /^[\w./:@%+,=-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
