import type { SubRecordsFrame } from "@vitrine/api";
import { itemSlices, memberSlices } from "./json-slices.ts";

type Filter = NonNullable<SubRecordsFrame["filter"]>;

/** Filters an SSE `records` event as the server does for a WebSocket. The positions are unchanged. */
export function filterRecords(frame: string, filter: Filter): string {
  const members = memberSlices(frame, 0);
  const wanted = itemSlices(members.get("r") ?? "[]", 0).filter((record) => isWanted(record, filter));
  members.set("r", `[${wanted.join(",")}]`);
  return `{${Array.from(members, ([name, text]) => `${JSON.stringify(name)}:${text}`).join(",")}}`;
}

function isWanted(record: string, { key, key_prefix: prefix, header }: Filter): boolean {
  const members = memberSlices(record, 0);
  const recordKey = JSON.parse(members.get("k") ?? "null") as string | null;
  const headers = JSON.parse(members.get("h") ?? "[]") as readonly (readonly [string, string | null])[];
  return (
    (key === undefined || recordKey === key) &&
    (prefix === undefined || recordKey?.startsWith(prefix) === true) &&
    (header === undefined || headers.some(([name, value]) => name === header.name && value === header.value))
  );
}
