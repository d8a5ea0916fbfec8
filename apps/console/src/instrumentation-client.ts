/**
 * Runs in the browser before any page's code. It makes zod interpret schemas instead of compiling them, because the
 * content security policy rejects even an attempt to evaluate strings. zod reads the setting when a page loads it;
 * importing zod here would add it to every page.
 */
Object.assign(globalThis, { __zod_globalConfig: { jitless: true } });
