import { parseStatement } from "../language/parse.ts";
import type { Statement, StatementText } from "../language/statement.ts";
import { type CollectLimits, withCollectLimits } from "../planner/collect-limits.ts";
import type { StatementContext } from "./statement-context.ts";

/** Parses with the catalog's types and the session's variables. */
export function parseAsWritten(text: StatementText, { state, session, properties }: StatementContext): Statement {
  const customType = (name: string) => state.types.get(name)?.type;
  const isSubstituting = properties.isOn("ksql.variable.substitution.enable");
  return parseStatement(text, isSubstituting ? { customType, variables: session.variables } : { customType });
}

export function collectLimitsOf({ properties }: StatementContext): CollectLimits {
  return {
    list: properties.number("ksql.functions.collect_list.limit"),
    set: properties.number("ksql.functions.collect_set.limit"),
  };
}

/** Applies the session's settings too, except to REBUILD, which has those of its query (XB16). */
export function parseIn(text: StatementText, context: StatementContext): Statement {
  const statement = parseAsWritten(text, context);
  const hasQuery = "query" in statement || statement.kind === "explain";
  return hasQuery ? withCollectLimits(statement, collectLimitsOf(context)) : statement;
}
