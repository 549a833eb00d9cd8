/** The stored text of a record's JSON value. The record has a `text` field if its value field cannot preserve it. */
export function storedJson(members: ReadonlyMap<string, string>, valueName: "v" | "value"): string {
  const text = members.get("text");
  return text === undefined ? (members.get(valueName) ?? "null") : (JSON.parse(text) as string);
}
