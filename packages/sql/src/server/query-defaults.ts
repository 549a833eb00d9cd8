/** The defaults that depend on the query. They are stored with it, so that no release changes them later (XC22). */
import type { PropertyList, QueryDefinition } from "../catalog/command.ts";
import type { Query } from "../language/statement.ts";
import { deduplicates } from "../planner/deduplication.ts";
import { type Properties, usesTransactions } from "./properties.ts";

const AHEAD = "max.timestamp.ahead.ms";
/** For a stored query that has no defaults. */
const EARLIER_DEFAULTS: PropertyList = [[AHEAD, "3600000"]];

/** A cache would combine a key's first record with its copies, and emit neither (XP35). */
export function cacheDefaultsFor(query: Query): PropertyList {
  return deduplicates(query) ? [["statestore.cache.max.bytes", "0"]] : [];
}

export function timeDefaultsFor(replaced: QueryDefinition | undefined): PropertyList {
  return replaced === undefined || replaced.defaulted?.includes(AHEAD) === true ? [[AHEAD, "0"]] : [];
}

/** Adds the defaults of the properties that are not set in `inEffect`. */
export function withDefaults(query: QueryDefinition, defaults: PropertyList, inEffect: Properties): QueryDefinition {
  const added = defaults.filter(([name]) => !inEffect.isSet(name));
  return {
    ...query,
    properties: [...query.properties, ...added],
    defaulted: [...(query.defaulted ?? []), ...added.map(([name]) => name)],
  };
}

export function overridesOf({ properties, defaulted = [] }: QueryDefinition): PropertyList {
  return properties.filter(([name]) => !defaulted.includes(name));
}

/** `shared` has the server's properties and those of ALTER SYSTEM. */
export function propertiesOf(query: QueryDefinition, shared: Properties): Properties {
  const defaults = query.properties.filter(([name]) => query.defaulted?.includes(name));
  const properties = shared.with("session", overridesOf(query)).withDefaults([...EARLIER_DEFAULTS, ...defaults]);
  if (properties.isSet("processing.guarantee") || !usesTransactions(properties)) return properties;
  // ALTER SYSTEM can lengthen the commit interval later, which must not fail a query that did not request transactions.
  const timeoutMs = Math.max(properties.number("transaction.timeout.ms")!, transactionMinMs(properties));
  return properties.with("default", [["transaction.timeout.ms", String(timeoutMs)]]);
}

/** A transaction lasts for one commit interval, and then needs time to commit. */
function transactionMinMs(properties: Properties): number {
  return 2 * (properties.number("commit.interval.ms") ?? 0);
}
