/** Finds the secrets in a setting's value, and masks them in values and in messages (CN60, CN62). */

/** Kafka's placeholder for a password. */
export const HIDDEN = "[hidden]";

type Span = readonly [start: number, end: number];

const SECRET_NAME =
  /passw(?:or)?d|passphrase|(?:^|[._-])(?:pass|pwd)$|secret|token|credential|authorization|jaas|user\.?info|(?:api|access|private|account|license|signing|encryption|keystore|customer|shared)[._-]?key/i;
/** Names that describe a secret without holding it, such as `oauth2.access.token.url`. */
const DESCRIPTIVE_NAME =
  /[._-](?:url|uri|endpoint|property|type|location|path|file|source|class|provider|mode|id|name|fields?|pointer|ms|enabled?)$/i;
/** Secret only as parameters of a request: elsewhere `key` is a record's key. */
const SECRET_PARAMETER = /^(?:key|sig|signature|auth|code)$/i;
const PUBLIC_HEADER = /^(?:accept(?:-\w+)?|content-type|user-agent|cache-control)$/i;
/** A config provider's reference or a connector's placeholder. */
const REFERENCE = /^\$\{[^}]*\}$/;

const URL_PASSWORD = /:\/\/[^\s:/]*:([^/]+)@/dg;
const URL_TOKEN = /https?:\/\/([^\s:/@?]+)@/dg;
const URL_PATH = /https?:\/\/([^\s/?#]+)(\/[^\s?#"'<>]*)/dg;
const PATH_SEGMENT = /(?:\$\{[^{}]*\}|[^/])+/g;
/** Looks random: long with digits and both cases, or containing a UUID or 32 hexadecimal digits. */
const RANDOM_SEGMENT = /^(?=.*\d)(?=.*[a-z])(?=.*[A-Z])[\w:=-]{20,}$|[\da-f]{8}(?:-?[\da-f]{4}){3}-?[\da-f]{12}/;
const ASSIGNMENT = /(?<![\w.-])([\w.-]+)\s*=\s*/g;
const QUOTED = /"((?:[^"\\]|\\.)*)"|'([^']*)'|\{([^}]*)\}/dy;
const JSON_MEMBER = /"([\w.-]+)"\s*:\s*"((?:[^"\\]|\\.)*)"/dg;
const HEADER = /(?:^|[,|\n])\s*([\w-]+):\s*([^,|\n]+)/dg;
const AUTHORIZATION = /\b(?:Bearer\s+|Authorization:\s*\w+\s+)([\w.~+/=-]{8,})/dg;
const PRIVATE_KEY = /-----BEGIN [A-Z ]*PRIVATE KEY-----([^-]+)/dg;

/** A shorter secret would match ordinary words, and could be guessed from where it was masked. */
const REDACTED_CHARACTERS_MIN = 4;

/** `isPassword`: the plugin declares the setting with the type password. */
export function maskValue(name: string, value: string, isPassword: boolean): string {
  return isSecretValue(name, value, isPassword) ? HIDDEN : masked(value, embeddedSpans(name, value));
}

/** The secrets in a value, in each form in which an error message may repeat them. */
export function secretsIn(name: string, value: string, isPassword: boolean): string[] {
  const parts = embeddedSpans(name, value).map(([start, end]) => value.slice(start, end));
  if (isSecretValue(name, value, isPassword)) {
    // Also the password of `user:password`, and the token of `Bearer token`.
    const text = value.trim();
    parts.push(text, /^(?:[^\s:]+:|\w+ )(\S+)$/.exec(text)?.[1] ?? "");
  }
  const forms = parts.flatMap((part) =>
    [
      part,
      JSON.stringify(part).slice(1, -1),
      encodeURIComponent(part.toWellFormed()),
      new URLSearchParams(`part=${part}`).get("part") ?? "",
      Buffer.from(part).toString("base64"),
    ].filter((form) => Math.min(form.length, part.length) >= REDACTED_CHARACTERS_MIN),
  );
  return [...new Set(forms)];
}

/** Masks the known secrets in a message, including one that was cut off with `...`, and any that it can recognize. */
export function redact(text: string, secrets: Iterable<string>): string {
  const spans = embeddedSpans("", text);
  for (const secret of secrets) {
    const head = secret.slice(0, REDACTED_CHARACTERS_MIN);
    for (let start = text.indexOf(head); start !== -1; start = text.indexOf(head, start + 1)) {
      let length = head.length;
      while (length < secret.length && text[start + length] === secret[length]) length++;
      if (length === secret.length || text.startsWith("...", start + length)) spans.push([start, start + length]);
    }
  }
  return masked(text, spans);
}

function isSecretValue(name: string, value: string, isPassword: boolean): boolean {
  // A transform's alias is user-defined, so it does not indicate a secret.
  const ownName = name.replace(/^(?:transforms|predicates)\.[^.]+\./, "");
  return (isPassword || isSecretName(ownName)) && value.trim() !== "" && !REFERENCE.test(value.trim());
}

function isSecretName(name: string): boolean {
  return SECRET_NAME.test(name) && !DESCRIPTIVE_NAME.test(name);
}

function embeddedSpans(name: string, text: string): Span[] {
  const spans = [URL_PASSWORD, URL_TOKEN, AUTHORIZATION, PRIVATE_KEY].flatMap((pattern) =>
    Array.from(text.matchAll(pattern), ({ indices }): Span => indices![1]!),
  );
  for (const span of pathSpans(text)) spans.push(span);
  for (const match of text.matchAll(JSON_MEMBER)) if (isSecretName(match[1]!)) spans.push(match.indices![2]!);
  if (/headers/i.test(name) && !/^(?:transforms|predicates)\./.test(name))
    for (const match of text.matchAll(HEADER)) if (!PUBLIC_HEADER.test(match[1]!)) spans.push(match.indices![2]!);
  for (const { 0: whole, 1: key = "", index } of text.matchAll(ASSIGNMENT)) {
    const isParameter = /[?&]/.test(text[index - 1] ?? "") || /(?:params|body)$/.test(name);
    if (isSecretName(key) || (isParameter && SECRET_PARAMETER.test(key)))
      spans.push(assignedSpan(text, index + whole.length, isParameter, name === ""));
  }
  return spans.filter(([start, end]) => end > start && !REFERENCE.test(text.slice(start, end).replace(/^\w+ /, "")));
}

/** A webhook's URL is its credential. On a host such as `hooks.slack.com`, the last segment is secret in any form. */
function pathSpans(text: string): Span[] {
  return [...text.matchAll(URL_PATH)].flatMap(({ 1: host = "", 2: path = "", indices }) => {
    const [start] = indices![2]!;
    const segments = [...path.matchAll(PATH_SEGMENT)];
    const last = host.startsWith("hooks.") ? segments.at(-1) : undefined;
    return segments
      .filter((segment) => segment === last || RANDOM_SEGMENT.test(segment[0]))
      .map(({ 0: segment, index }): Span => [start + index, start + index + segment.length]);
  });
}

/** In a setting, a URL parameter extends to the next `&`, whatever it contains. In a message, a space ends it. */
function assignedSpan(text: string, start: number, isParameter: boolean, isMessage: boolean): Span {
  QUOTED.lastIndex = start;
  const quoted = isParameter ? undefined : QUOTED.exec(text)?.indices?.findLast((span) => span !== undefined);
  if (quoted !== undefined) return quoted;
  const unquoted = !isParameter ? /[^;\s]*/y : isMessage ? /[^&\s]*/y : /[^&]*/y;
  unquoted.lastIndex = start;
  return [start, start + unquoted.exec(text)![0].trimEnd().length];
}

function masked(text: string, spans: readonly Span[]): string {
  let result = "";
  let position = 0;
  for (const [start, end] of spans.toSorted(([a], [b]) => a - b)) {
    if (start >= position) result += text.slice(position, start) + HIDDEN;
    position = Math.max(position, end);
  }
  return result + text.slice(position);
}
