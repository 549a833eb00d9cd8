/** Finds the topics whose serializers would choose a subject, under Confluent's three subject name strategies. */
import type { SchemaType } from "./schema.ts";

interface SchemaContent {
  readonly type: SchemaType;
  readonly text: string;
}

const TOPIC_CHARACTERS_MAX = 249;

/** `name` is a subject without its context. "any": it is the schema's record name, which every topic may use. */
export function topicsUsing(name: string, content: SchemaContent): readonly string[] | "any" {
  const topic = /^(.+)-(?:key|value)$/.exec(name)?.[1];
  if (topic !== undefined) return [topic];
  const isRecordName = recordNameTest(content);
  if (isRecordName(name)) return "any";
  const hyphens = Array.from(name.slice(0, TOPIC_CHARACTERS_MAX + 1).matchAll(/-/g), ({ index }) => index);
  return hyphens.filter((at) => at > 0 && isRecordName(name.slice(at + 1))).map((at) => name.slice(0, at));
}

const tests = new WeakMap<SchemaContent, (name: string) => boolean>();

/** Reads only the names from the text, because parsing a schema needs a time budget and its references. */
function recordNameTest(content: SchemaContent): (name: string) => boolean {
  return tests.getOrInsertComputed(content, () =>
    content.type === "PROTOBUF" ? messageTest(content.text) : rootTest(content),
  );
}

function messageTest(text: string): (name: string) => boolean {
  const packageName = /\bpackage ([\w.]+);/.exec(text)?.[1];
  const prefix = packageName === undefined ? "" : `${packageName}.`;
  const messages = new Set(Array.from(text.matchAll(/\bmessage (\w+)/g), ([, message]) => message));
  return (name) =>
    name.startsWith(prefix) &&
    name
      .slice(prefix.length)
      .split(".")
      .every((part) => messages.has(part));
}

function rootTest({ type, text }: SchemaContent): (name: string) => boolean {
  const { name, namespace, title } = rootOf(text);
  const isQualified = typeof name !== "string" || name.includes(".") || typeof namespace !== "string" || !namespace;
  const recordName = type === "JSON" ? title : isQualified ? name : `${namespace}.${name}`;
  return (candidate) => candidate === recordName;
}

function rootOf(text: string): Partial<Record<"name" | "namespace" | "title", unknown>> {
  try {
    return (JSON.parse(text) as object | null) ?? {};
  } catch {
    return {};
  }
}
