/** Why a new resource cannot have this name in the paths of the API; null if it can. */
export function pathNameError(name: string, lengthMax: number): string | null {
  // Browsers resolve these as path segments, even when they are percent-encoded.
  if (name === "." || name === "..") return `"${name}" cannot be part of a URL. Choose another name.`;
  if (/\p{Cc}/u.test(name)) return "Remove the control characters, such as tabs.";
  return name.length > lengthMax ? `Use at most ${lengthMax} characters, not ${name.length}.` : null;
}
