import { parseStatement } from "../language/parse.ts";
import type { Statement, StatementText } from "../language/statement.ts";
import { withCollectLimits } from "../planner/collect-limits.ts";
import type { StatementContext } from "./statement-context.ts";

/** Parses with the catalog's types, and the session's variables and settings. */
export function parseIn(text: StatementText, { state, session, properties }: StatementContext): Statement {
  const customType = (name: string) => state.types.get(name)?.type;
  const isSubstituting = properties.isOn("ksql.variable.substitution.enable");
  const statement = parseStatement(
    text,
    isSubstituting ? { customType, variables: session.variables } : { customType },
  );
  if (!("query" in statement) && statement.kind !== "explain" && statement.kind !== "rebuild") return statement;
  return withCollectLimits(statement, {
    list: properties.number("ksql.functions.collect_list.limit"),
    set: properties.number("ksql.functions.collect_set.limit"),
  });
}
