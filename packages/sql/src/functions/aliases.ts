/** The names that standard SQL and other databases have for ksqlDB's functions. */
import type { FunctionDefinition } from "./definition.ts";

const ALIASES: ReadonlyMap<string, readonly string[]> = new Map(
  Object.entries({
    ARRAY_LENGTH: ["CARDINALITY"],
    CEIL: ["CEILING"],
    COLLECT_LIST: ["ARRAY_AGG"],
    IFNULL: ["NVL"],
    LCASE: ["LOWER"],
    LEN: ["LENGTH", "CHAR_LENGTH", "CHARACTER_LENGTH"],
    NOW: ["CURRENT_TIMESTAMP"],
    POWER: ["POW"],
    STDDEV_SAMPLE: ["STDDEV"],
    SUBSTRING: ["SUBSTR"],
    UCASE: ["UPPER"],
  }),
);

export function withAliases<Definition extends FunctionDefinition<unknown>>(definition: Definition): Definition[] {
  const [sql, result] = definition.example;
  const aliases = (ALIASES.get(definition.name) ?? []).map((name) => ({
    ...definition,
    name,
    description: `Another name for ${definition.name}.`,
    example: [sql.replace(`${definition.name}(`, `${name}(`), result] as const,
  }));
  return [definition, ...aliases];
}
