/** Finds what a body asks of a route that takes none (HS15). It does no I/O. */
import { ownValue } from "@vitrine/core";

export type Field = readonly [name: string, value: unknown];

/** The request without its body. Names are in snake case. */
interface BareRequest {
  /** The path and query parameters. */
  readonly parameters: Readonly<Record<string, string>>;
  /** The last segment of the path, if it is a parameter, such as the topic's name in `/topics/orders`. */
  readonly resource: string | undefined;
}

/** The other common names of `dry_run`. */
const DRY_RUN = /^(dry_?run|dry|validate_only|preview|simulate|what_if|check_only|noop)$/;
/** Options that are off by default. Whether true or false, they never ask for less than the route does. */
const WIDENING_FLAGS = /^(force|missing_ok|if_exists|permanent|recursive|cascade|include_tasks)$/;
/** `{"confirm":true}` agrees with the route, whereas `{"confirm":false}` and `{"all":false}` ask it to hold back. */
const AGREEMENTS = /^(confirm(ed)?|yes|all|execute)$/;
/** Options that ask for less only if they are true. */
const NARROWING_FLAGS = /^(dry_run|only_failed)$/;
/** Notes for a log. Names such as `user` and `timestamp` are not among them, because they can select records. */
const NOTES = /^(reason|comments?|notes?|description|actor|(requested|initiated|triggered)_by|(request|trace)_id)$/;
/** The fields that web frameworks add to every form. */
const FORM_FIELDS = /^(_method|_token|_csrf|authenticity_token|csrfmiddlewaretoken)$/;
/** What clients send for no value, and a multipart form without parts. */
const NOTHING = /^(|undefined|None|--[\w'()+,./:=?-]+--)$/;

/** The fields that ask for less than the route would do, or that it cannot tell from those. */
export function narrowingFields(fields: readonly Field[], request: BareRequest): Field[] {
  return fields
    .map(([name, value]): Field => [canonicalName(name), value])
    .filter((field) => !asksForNothing(field, request));
}

/** `dryRun`, `dry-run` and `validate_only` are all `dry_run`. */
export function canonicalName(name: string): string {
  const snake = name.replaceAll(/(?<=[a-z])(?=[A-Z])|-/g, "_").toLowerCase();
  return DRY_RUN.test(snake) ? "dry_run" : snake;
}

function asksForNothing([name, value]: Field, { parameters, resource }: BareRequest): boolean {
  const text = typeof value === "object" ? undefined : String(value as string | number | boolean);
  const given = ownValue(parameters, name) ?? (name === "name" || name === "id" ? resource : undefined);
  if (text !== undefined && text === given) return true;
  // A program that failed to look up its key sends null or an empty list, and does not mean "every key".
  if (name === "key" || name === "keys") return false;
  if (
    value === null ||
    JSON.stringify(value) === "{}" ||
    [WIDENING_FLAGS, NOTES, FORM_FIELDS].some((names) => names.test(name))
  )
    return true;
  if (AGREEMENTS.test(name)) return flagOf(text) === true || (text !== undefined && text === resource);
  return NARROWING_FLAGS.test(name) && (flagOf(text) === false || (flagOf(text) === true && flagOf(given) === true));
}

/** As in a query string, where a flag without a value is true. */
export function flagOf(text: string | undefined): boolean | undefined {
  if (text === undefined) return undefined;
  return /^(1|true|)$/i.test(text) ? true : /^(0|false)$/i.test(text) ? false : undefined;
}

/**
 * The content type is not used, because curl calls JSON a form and `fetch` calls it text. An array or a lone word is
 * taken for keys, and any other text is one field without a name.
 */
export function fieldsOf(body: string): Field[] {
  // Windows' cmd passes on the single quotes of -d '{}'.
  const text = body.trim().replace(/^'(.*)'$/s, "$1");
  if (NOTHING.test(text)) return [];
  const json = parseOrUndefined(text);
  if (json === null) return [];
  if (Array.isArray(json)) return json.length === 0 ? [] : [["keys", json]];
  if (typeof json === "object") return Object.entries(json);
  // JSON that was serialized twice, or a quoted key.
  if (typeof json === "string") return /^\s*($|[[{]|null$)/.test(json) ? fieldsOf(json) : [["key", json]];
  if (/^[\w.[\]%-]+=[^\n]*$/.test(text)) return [...new URLSearchParams(text)];
  if (DRY_RUN.test(canonicalName(text))) return [["dry_run", true]];
  return [[/^[\w.:@/-]+$/.test(text) ? "key" : "", text]];
}

function parseOrUndefined(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
