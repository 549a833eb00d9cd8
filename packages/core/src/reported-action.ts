/** Validates and limits the parts of an audit log entry that another process reports. */
import type { ActionChange, Actor } from "./action.ts";

/** Longer than any topic name. */
const CHARACTERS_MAX = 300;

type Unchecked<Shape> = { readonly [Name in keyof Shape]?: unknown };

export function readActor(json: unknown): Actor | null {
  const { principal, via, address, software } = (json ?? {}) as Unchecked<Actor>;
  if (typeof principal !== "string" || (via !== "kafka" && via !== "http" && via !== "console")) return null;
  return { principal: truncate(principal), via, address: truncateOrNull(address), software: truncateOrNull(software) };
}

export function readActionChange(json: unknown): ActionChange | null {
  const { of, name, field, before, after, isCut, topic } = (json ?? {}) as Unchecked<ActionChange>;
  if (typeof of !== "string" || typeof name !== "string" || typeof field !== "string") return null;
  const values = { before: truncateOrNull(before), after: truncateOrNull(after) };
  return {
    of: truncate(of),
    name: truncate(name),
    field: truncate(field),
    ...values,
    ...((isCut === true || values.before !== before || values.after !== after) && { isCut: true }),
    ...(typeof topic === "string" && { topic: truncate(topic) }),
  };
}

function truncate(text: string): string {
  return text.length <= CHARACTERS_MAX ? text : `${text.slice(0, CHARACTERS_MAX)}…`;
}

function truncateOrNull(value: unknown): string | null {
  return typeof value === "string" ? truncate(value) : null;
}
