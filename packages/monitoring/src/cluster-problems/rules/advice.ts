/** Texts that suggest commands, and know where those are (PB113). */

/** A command that must reach this cluster. `args` is all that follows `vitrine`, quoted for a shell. */
export interface Command {
  readonly args: string;
  /** The index of `vitrine` in the text. */
  readonly start: number;
}

export interface Advice {
  readonly text: string;
  readonly commands: readonly Command[];
}

export function command(args: string): Advice {
  return { text: `vitrine ${args}`, commands: [{ args, start: 0 }] };
}

/** A template tag. A string stays text, even if it reads like a command, because clients choose names. */
export function advice(texts: TemplateStringsArray, ...values: readonly (string | number | Advice)[]): Advice {
  return joined(texts.flatMap((text, at) => [text, values[at] ?? ""]));
}

export function joined(parts: readonly (string | number | Advice)[], separator = ""): Advice {
  let text = "";
  const commands: Command[] = [];
  for (const [at, part] of parts.map(asAdvice).entries()) {
    if (at > 0) text += separator;
    for (const { args, start } of part.commands) commands.push({ args, start: text.length + start });
    text += part.text;
  }
  return { text, commands };
}

export function asAdvice(part: string | number | Advice): Advice {
  return typeof part === "object" ? part : { text: String(part), commands: [] };
}
