/** Browsers resolve these as path segments, even when they are percent-encoded. */
function isDotSegment(name: string): boolean {
  return name === "." || name === "..";
}

/** Why the console cannot read or change a resource that a Kafka client has named so; null if it can. */
export function unreachableReason(name: string): string | null {
  return isDotSegment(name)
    ? `The name "${name}" cannot be part of a URL, so the console cannot manage it. Use a Kafka client or Kafka's tools.`
    : null;
}

/** In the address of a page, a name of only dots gets two more: group ".." is at `/groups/....`. */
export const dottedNames = {
  stringify: <Params extends object>(params: Params) => replaceIn(params, /^\.+$/, "..$&"),
  parse: <Params extends object>(params: Params) => replaceIn(params, /^\.\.(\.+)$/, "$1"),
};

function replaceIn<Params extends object>(params: Params, pattern: RegExp, replacement: string): Params {
  const entries = Object.entries(params).map(([key, name]) => [key, String(name).replace(pattern, replacement)]);
  return Object.fromEntries(entries) as Params;
}

/** Why a new resource cannot have this name in the paths of the API; null if it can. */
export function pathNameError(name: string, lengthMax: number): string | null {
  if (isDotSegment(name)) return `"${name}" cannot be part of a URL. Choose another name.`;
  if (/\p{Cc}/u.test(name)) return "Remove the control characters, such as tabs.";
  return name.length > lengthMax ? `Use at most ${lengthMax} characters, not ${name.length}.` : null;
}
