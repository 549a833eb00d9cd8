/** A fixed series of requests, which runs once on each broker and records the responses by label. */
import { Client, errorName } from "./client.ts";

/** `name` is free for the script's topics and groups. */
export type Script = (client: Client, name: string, note: (label: string, response: unknown) => void) => Promise<void>;

/** Vitrine's error messages differ from Kafka's. */
const IGNORED_FIELD = "errorMessage";

export async function runScript(address: string, script: Script, name: string): Promise<Record<string, unknown>> {
  using client = await Client.open(address);
  const comparable = (field: string, value: unknown) => {
    if (field === IGNORED_FIELD) return undefined;
    if (field === "errorCode") return errorName(value as number);
    return field === "topicId" ? (client.topicNames.get(value as string) ?? value) : value;
  };
  const responses: Record<string, unknown> = {};
  await script(client, name, (label, response) => {
    if (label in responses) throw new Error(`${name} uses the label "${label}" twice`);
    responses[label] = JSON.parse(JSON.stringify(response, comparable));
  });
  return responses;
}
