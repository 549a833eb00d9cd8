const NAME_LENGTH_MAX = 200;

/** Returns the validation error for a connector name, or null (CN21). */
export function nameError(name: string): string | null {
  if (name === "") return "the connector name must not be empty";
  if (name.length > NAME_LENGTH_MAX)
    return `the connector name must have at most ${NAME_LENGTH_MAX} characters, not ${name.length}`;
  // eslint-disable-next-line no-control-regex
  return /[\u0000-\u001f\u007f-\u009f]/.test(name) ? "the connector name must not contain control characters" : null;
}
