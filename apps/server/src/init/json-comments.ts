/** JavaScript-style comments in init files. The YAML parser would make them part of the adjacent key or value. */
import stripJsonComments from "strip-json-comments";
import { isCollection, type Scalar } from "yaml";

/** The start of a comment: after white space, or directly after a JSON literal. URLs do not match. */
const COMMENT = /(?:\s|^(?:-?\d[\d.eE+-]*|true|false|null)?)\/[/*]/;
/** A path or glob, such as `//host/share`. */
const PATH = /^\/\S*$/;

/** If the text is JSON, replaces its comments with spaces, which preserves positions. Other text is unchanged. */
export function blankJsonComments(text: string): string {
  const blanked = stripJsonComments(text, { trailingCommas: true });
  try {
    JSON.parse(blanked);
    return blanked;
  } catch {
    return text;
  }
}

/** Whether an unquoted scalar has absorbed a comment, as happens when JSON is pasted into a YAML file. */
export function containsComment({ type, source = "" }: Scalar, isKey: boolean, ancestors: readonly unknown[]): boolean {
  if (type !== "PLAIN" || !COMMENT.test(source)) return false;
  const isInFlow = ancestors.some((node) => isCollection(node) && node.flow === true);
  if (PATH.test(source)) return isInFlow && /"|\*\/[-\d]/.test(source);
  return isInFlow || isKey;
}
