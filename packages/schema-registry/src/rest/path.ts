/** Splits a request path into its context and the path of a route. */

export interface RegistryPath {
  /** `.staging` for `/contexts/.staging/subjects`; `.` if the path names no context. */
  readonly context: string;
  /** `/subjects` in that example. It is valid percent-encoded UTF-8 and has no trailing slash. */
  readonly route: string;
}

export function parsePath(path: string): RegistryPath {
  const segments = path.split("/").slice(1).map(decodeSegment);
  if (segments.at(-1) === "") segments.pop();
  const hasContext = segments[0] === "contexts" && segments.length > 2;
  const context = hasContext ? segments[1]!.replaceAll(":", "") : ".";
  const route = segments.slice(hasContext ? 2 : 0).map(encodeURIComponent);
  return { context: context.startsWith(".") ? context : `.${context}`, route: `/${route.join("/")}` };
}

/** A segment that is not valid percent-encoded UTF-8, such as `100%`, is taken literally. */
function decodeSegment(segment: string): string {
  try {
    return decodeURIComponent(segment);
  } catch {
    return segment;
  }
}
