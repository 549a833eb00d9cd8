/** Parses Debezium's signals (IS1). */
import { javaPattern } from "@vitrine/connect/plugin";

type Matcher = (table: string) => boolean;

export type Signal =
  | {
      readonly type: "execute-snapshot";
      readonly collections: readonly { readonly pattern: string; readonly matches: Matcher }[];
      readonly filterOf: (table: string) => string | null;
      readonly surrogateKey: string | null;
    }
  | { readonly type: "stop-snapshot"; readonly matches: Matcher }
  | { readonly type: "pause-snapshot" | "resume-snapshot" }
  | { readonly type: "log"; readonly message: string };

/** null: a watermark of a Debezium connector that shares the table. Throws if the signal is not valid. */
export function parseSignal(type: unknown, json: unknown): Signal | null {
  if (type === "snapshot-window-open" || type === "snapshot-window-close") return null;
  const data = membersOf(json, "data");
  if (type === "log") return { type, message: text(data, "message") ?? "" };
  if (type === "pause-snapshot" || type === "resume-snapshot") return { type };
  if (type !== "execute-snapshot" && type !== "stop-snapshot")
    throw new Error(
      `the type ${JSON.stringify(type)} is unknown; use execute-snapshot, stop-snapshot, pause-snapshot, resume-snapshot or log`,
    );
  const kind = text(data, "type") ?? "incremental";
  if (kind.toLowerCase() !== "incremental") throw new Error(`${kind} snapshots are not supported; use incremental`);
  const collections = list(data, "data-collections").map((one) => ({ matches: matcher(one), pattern: one as string }));
  if (type === "stop-snapshot")
    return { type, matches: (table) => collections.length === 0 || collections.some(({ matches }) => matches(table)) };
  if (collections.length === 0) throw new Error('it names no table; add "data-collections": ["schema.table"]');
  const conditions = list(data, "additional-conditions").map((one) => {
    const condition = membersOf(one, "an additional condition");
    const filter = text(condition, "filter");
    if (filter === null) throw new Error('an additional condition needs a "filter"');
    return { matches: matcher(condition.get("data-collection")), filter };
  });
  const common = text(data, "additional-condition");
  const filterOf = (table: string) => conditions.find(({ matches }) => matches(table))?.filter ?? common;
  return { type, collections, filterOf, surrogateKey: text(data, "surrogate-key") };
}

/** The members of a JSON object, or of its text. */
export function membersOf(json: unknown, name: string): ReadonlyMap<string, unknown> {
  const value: unknown = (typeof json === "string" ? JSON.parse(json || "{}") : json) ?? {};
  if (typeof value !== "object" || Array.isArray(value)) throw new Error(`${name} must be a JSON object`);
  return new Map(Object.entries(value!));
}

function text(members: ReadonlyMap<string, unknown>, name: string): string | null {
  const value = members.get(name) ?? "";
  if (typeof value !== "string") throw new Error(`${name} must be a string, not ${JSON.stringify(value)}`);
  return value || null;
}

function list(members: ReadonlyMap<string, unknown>, name: string): readonly unknown[] {
  const value = members.get(name) ?? [];
  if (!Array.isArray(value)) throw new Error(`${name} must be an array, not ${JSON.stringify(value)}`);
  return value;
}

/** A name with quotes is literal; any other is a regular expression. */
function matcher(name: unknown): Matcher {
  if (typeof name !== "string") throw new Error(`a data collection must be a string, not ${JSON.stringify(name)}`);
  if (name.includes('"')) return (table) => table === name.replaceAll('"', "");
  const pattern = javaPattern(name.trim(), { ignoreCase: true });
  return (table) => pattern.matches(table);
}
