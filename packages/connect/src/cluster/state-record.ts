import { isObject } from "@vitrine/formats/json";

/** A record of an internal topic, with key and value as Kafka Connect writes them: JSON without schemas. */
export interface StateRecord {
  readonly key: string;
  /** Null for a tombstone. */
  readonly value: StateValue | null;
}

export type StateValue = Readonly<Record<string, unknown>>;

/** The string-valued fields of an object. */
export function textsOf(value: unknown): Map<string, string> {
  const texts = new Map<string, string>();
  if (!isObject(value)) return texts;
  for (const [name, text] of Object.entries(value)) if (typeof text === "string") texts.set(name, text);
  return texts;
}
