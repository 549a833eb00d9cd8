/** The entities and config lists on the command line of `kafka-configs`. See SPEC.md. */
import { CommandError } from "@vitrine/app-server/command-error";
import { type Arguments, parseChoice, parseInteger, parsePair } from "./arguments.ts";

const TYPES = ["topic", "broker", "group", "user", "client"] as const;

export interface Entity {
  readonly type: (typeof TYPES)[number];
  /** Null is the default entity, and undefined selects all. */
  readonly name: string | null | undefined;
}

/** One entity, or a user and a client. */
export function entitiesOf(args: Arguments): [Entity, ...Entity[]] {
  const names = args.entries.flatMap(({ name, value }) =>
    name === "entity-name" ? [value] : name === "entity-default" ? [null] : [],
  );
  const plurals = TYPES.map((type) => `${type}s`);
  const entities = args.all("entity-type").map((text, at): Entity => ({
    type: TYPES[plurals.indexOf(parseChoice("--entity-type", text, plurals))]!,
    name: names[at],
  }));
  if (names.length > entities.length) throw new CommandError("Each entity name needs its own --entity-type.");
  for (const type of TYPES.toReversed()) {
    if (args.has(type)) entities.push({ type, name: args.get(type) });
    if (args.has(`${type}-defaults`)) entities.push({ type, name: null });
  }
  const [first, ...others] = entities;
  if (first === undefined) throw new CommandError("--entity-type is required.");
  if (
    others.length > 0 &&
    entities
      .map(({ type }) => type)
      .toSorted()
      .join() !== "client,user"
  )
    throw new CommandError("Specify one entity; only a user and a client can be combined.");
  for (const { type, name } of entities) {
    if (name === "") throw new CommandError(`The ${type} name is empty.`);
    if (name === null && (type === "topic" || type === "group"))
      throw new CommandError(`There is no default ${type}; use --entity-name.`);
    if (type === "broker" && typeof name === "string") parseInteger("A broker's name", name, 0);
  }
  return [first, ...others];
}

/** Parses `a=1,b=[x,y]`. */
export function parseConfigList(text: string): [name: string, value: string][] {
  const entries = text.match(/[^,=]*=\s*\[.*?\]\s*(?=,|$)|[^,]+/gs) ?? [];
  return entries.map((entry) => {
    const [name, value] = parsePair("--add-config", entry);
    return [name, value.trim().replace(/^\[(.*)\]$/s, "$1")];
  });
}

/** Parses `iterations=8192,password=secret`, in which the iterations are optional and may come last. */
export function parseScramCredential(mechanism: string, text: string) {
  const [, before, password, after] =
    /^(?:iterations=(-?\d+),)?password=(.+?)(?:,iterations=(\d+))?$/s.exec(text) ?? [];
  if (password === undefined)
    throw new CommandError(`${mechanism} must have the form [password=SECRET] or [iterations=N,password=SECRET].`);
  const iterations = before ?? after ?? "-1";
  return {
    password,
    iterations: iterations === "-1" ? undefined : parseInteger("iterations", iterations, 4_096, 16_384),
  };
}
