/** The password requirements, which are shown before the user types one. */
export const minPasswordLength = 12;
export const passwordHint = `At least ${minPasswordLength} characters.`;
