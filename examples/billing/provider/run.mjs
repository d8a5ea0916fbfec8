/** `node run.mjs [PORT] [SERVICE_URL]`: runs the mock provider with the keys that the guide uses. */
import { MockProvider } from "./mock.mjs";

const [port = "7390", service = "http://127.0.0.1:7400"] = process.argv.slice(2);
const keys = { apiKey: "mock-api-key", signingSecret: "whsec_mock-signing-secret" };
const provider = new MockProvider({ ...keys, webhookUrl: `${service}/webhooks/payments` });
process.stdout.write(`the mock provider takes payments at ${await provider.listen(Number(port))}\n`);
