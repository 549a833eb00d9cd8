import { formatInteger } from "../../../format/numbers.ts";
import { formatDateTime } from "../../../format/time.ts";
import { groupCursor, type GroupStart, type SearchRange } from "../../../rest/search-records.ts";
import { parseInteger } from "../../../url/search.ts";

/**
 * The start position. In the URL it is `latest`, `last`, `earliest`, an offset, `@` and an ISO or epoch time, or
 * `group:` and a group id.
 */
export type Start =
  | { readonly kind: "latest" }
  | { readonly kind: "last" }
  | { readonly kind: "earliest" }
  | { readonly kind: "offset"; readonly offset: number }
  | { readonly kind: "time"; readonly timeMs: number }
  | { readonly kind: "group"; readonly group: string };

const groupPrefix = "group:";

/** The number of records per partition that `last` shows. */
export const lastCount = 50;

/** Parses the `from` parameter. An invalid value selects the default, the last records. */
export function parseStart(text: string | undefined): Start {
  if (text === "latest") return { kind: "latest" };
  if (text === "earliest") return { kind: "earliest" };
  if (text?.startsWith(groupPrefix) === true && text !== groupPrefix)
    return { kind: "group", group: text.slice(groupPrefix.length) };
  const offset = parseInteger(text, { min: 0, max: Number.MAX_SAFE_INTEGER });
  if (offset !== null) return { kind: "offset", offset };
  if (text !== undefined && text.startsWith("@")) {
    const written = text.slice(1);
    const epoch = /^\d{10}(\d{3})?$/.exec(written);
    const timeMs = epoch === null ? Date.parse(written) : Number(written) * (epoch[1] === undefined ? 1_000 : 1);
    if (!Number.isNaN(timeMs)) return { kind: "time", timeMs };
  }
  return { kind: "last" };
}

/** Such a start is useful only for following new records. */
export function isNearEnd(kind: Start["kind"]): boolean {
  return kind === "last" || kind === "latest";
}

/** The inverse of `parseStart`; undefined for the default. */
export function startText(start: Start): string | undefined {
  switch (start.kind) {
    case "last":
      return undefined;
    case "latest":
    case "earliest":
      return start.kind;
    case "offset":
      return String(start.offset);
    case "time":
      return `@${new Date(start.timeMs).toISOString()}`;
    case "group":
      return groupPrefix + start.group;
  }
}

/** `from` of the subscription. An offset needs its partition. A group needs its offsets. */
export function cursorOf(start: Start, partition: number | null, fromGroup?: GroupStart): string {
  switch (start.kind) {
    case "latest":
    case "earliest":
      return start.kind;
    case "last":
      return `-${lastCount}`;
    case "offset":
      return `${partition ?? 0}:${start.offset}`;
    case "time":
      return new Date(start.timeMs).toISOString();
    case "group":
      return groupCursor({ partition, ...(fromGroup && { fromGroup }) }) ?? "earliest";
  }
}

/** The search range of the start picker. `until` has the format of a start time and applies only with one. */
export function rangeOf(start: Start, until: string | undefined, partition: number | null): SearchRange {
  if (start.kind === "offset") return { partition, fromOffset: start.offset };
  if (start.kind !== "time") return { partition };
  const end = parseStart(until);
  return { partition, fromMs: Math.max(0, start.timeMs), ...(end.kind === "time" && { untilMs: end.timeMs }) };
}

/** Empty for the whole topic. */
export function rangeText(
  { partition, fromOffset, fromGroup, fromMs, untilMs, skipsLate }: SearchRange,
  zone: Parameters<typeof formatDateTime>[1],
): string {
  return [
    ...(partition === null ? [] : [`in partition ${partition}`]),
    ...(fromOffset === undefined ? [] : [`from offset ${formatInteger(fromOffset)}`]),
    ...(fromGroup === undefined ? [] : [`from the committed offsets of ${fromGroup.group}`]),
    ...(fromMs === undefined ? [] : [`from ${formatDateTime(fromMs, zone)}`]),
    ...(untilMs === undefined
      ? []
      : [`until ${formatDateTime(untilMs, zone)}${skipsLate ? ", without late records" : ""}`]),
  ].join(" ");
}
