/** Parses a command line in the syntax of Kafka's tools, which commander cannot express. See SPEC.md. */
import { CommandError } from "@vitrine/app-server/command-error";

export interface Syntax {
  /** Each is `name`, `name VALUE` or `name [VALUE]`. Aliases follow the name, separated by `|`. */
  readonly options: readonly string[];
  /** The positional arguments, for the help. Without this, the tool takes none. */
  readonly operands?: string;
}

const INT32_MAX = 2 ** 31 - 1;

export class Arguments {
  readonly operands: string[] = [];
  /** In command line order, under each option's first name. A flag's value is empty. */
  readonly entries: { readonly name: string; readonly value: string }[] = [];

  constructor(argv: readonly string[], options: Syntax["options"]) {
    for (let index = 0; index < argv.length; index++) {
      const [, dashes, typed, attached] = /^(--?)([a-z][^=]*)(?:=(.*))?$/is.exec(argv[index]!) ?? [];
      if (typed === undefined) {
        this.operands.push(argv[index]!);
        continue;
      }
      const { name, placeholder } = findOption(options, dashes!, typed);
      if (placeholder === undefined && attached !== undefined) throw new CommandError(`--${name} takes no value.`);
      const isOptional = placeholder?.startsWith("[") ?? true;
      const isNextValue = placeholder !== undefined && argv[index + 1]?.startsWith(isOptional ? "-" : "--") === false;
      const value = attached ?? (isNextValue ? argv[++index] : undefined);
      if (value === undefined && !isOptional) throw new CommandError(`--${name} needs a value: ${placeholder}.`);
      this.entries.push({ name, value: value ?? "" });
    }
  }

  has(name: string): boolean {
    return this.all(name).length > 0;
  }

  all(name: string): string[] {
    return this.entries.filter((entry) => entry.name === name).map(({ value }) => value);
  }

  get(name: string): string | undefined {
    const [value, other] = new Set(this.all(name));
    if (other !== undefined) throw new CommandError(`--${name} can be specified only once.`);
    return value;
  }

  required(name: string): string {
    const value = this.get(name);
    if (value === undefined) throw new CommandError(`--${name} is required.`);
    return value;
  }

  integer(name: string, min: number, max?: number): number | undefined {
    const value = this.get(name);
    return value === undefined ? undefined : parseInteger(`--${name}`, value, min, max);
  }

  /** The values of a repeatable `--name key=value`. */
  pairs(name: string): Map<string, string> {
    return new Map(this.all(name).map((text) => parsePair(`--${name}`, text)));
  }

  atMostOne<Name extends string>(...names: Name[]): Name | undefined {
    const [first, second] = names.filter((name) => this.has(name));
    if (second !== undefined) throw new CommandError(`--${first} cannot be combined with --${second}.`);
    return first;
  }

  exactlyOne<Name extends string>(...names: Name[]): Name {
    const name = this.atMostOne(...names);
    if (name === undefined) throw new CommandError(`Specify one of --${names.join(", --")}.`);
    return name;
  }

  /** Rejects each of `names` unless one of `actions` is present. */
  onlyWith(actions: readonly string[], names: readonly string[]): void {
    const name = names.find((one) => this.has(one));
    if (name !== undefined && !actions.some((action) => this.has(action)))
      throw new CommandError(`--${name} can be used only with --${actions.join(" or --")}.`);
  }
}

function findOption(options: Syntax["options"], dashes: string, typed: string) {
  const known = options.map((option) => {
    const [spellings = "", placeholder] = option.split(" ");
    const names = spellings.split("|");
    return { name: names[0]!, names, placeholder };
  });
  const exact = known.find(({ names }) => names.includes(typed));
  if (exact !== undefined) return exact;
  const matches = typed.length > 1 ? known.filter(({ name }) => name.startsWith(typed)) : [];
  if (matches.length === 1) return matches[0]!;
  if (matches.length > 1)
    throw new CommandError(`${dashes}${typed} is ambiguous; use --${matches.map(({ name }) => name).join(" or --")}.`);
  const fix = /^z(?:ookeeper|$)/.test(typed)
    ? "Vitrine does not use ZooKeeper, so pass a broker's address with --bootstrap-server"
    : "--help lists the options of Vitrine's version of this tool";
  throw new CommandError(`${dashes}${typed} is not supported; ${fix}.`);
}

export function parseInteger(subject: string, text: string, min: number, max = INT32_MAX): number {
  const value = /^[+-]?\d+$/.test(text.trim()) ? Number(text) : Number.NaN;
  if (value >= min && value <= max) return value;
  throw new CommandError(`${subject} must be an integer from ${min} to ${max}, not '${text}'.`);
}

export function parseChoice<Choice extends string>(subject: string, text: string, choices: readonly Choice[]): Choice {
  const choice = choices.find((one) => one.toLowerCase() === text.trim().toLowerCase());
  if (choice !== undefined) return choice;
  throw new CommandError(`${subject} '${text}' is not supported; use ${choices.join(", ")}.`);
}

/** The error omits the text, which may be a password. */
export function parsePair(subject: string, text: string): [key: string, value: string] {
  const at = text.indexOf("=");
  if (at < 1) throw new CommandError(`Each entry of ${subject} must have the form key=value.`);
  return [text.slice(0, at).trim(), text.slice(at + 1)];
}
