/** SET, UNSET, DEFINE and UNDEFINE, which change only the session. */
import { SqlError } from "../language/errors.ts";
import type { Statement } from "../language/statement.ts";
import { VARIABLES_MAX } from "./limits.ts";
import { unsetProperty } from "./properties.ts";
import type { StatementContext } from "./statement-context.ts";

type SessionStatement = Statement & { readonly kind: "set" | "unset" | "define" | "undefine" };

export function isSessionStatement(statement: Statement): statement is SessionStatement {
  return ["set", "unset", "define", "undefine"].includes(statement.kind);
}

/** Returns the warnings. */
export function changeSession(statement: SessionStatement, { session, properties }: StatementContext): string[] {
  const { kind, name, at } = statement;
  const value = "value" in statement ? statement.value : null;
  if (kind === "set" || kind === "unset") {
    const warning = properties.checkOverride(name, value, at);
    unsetProperty(session.properties, name);
    if (value !== null) session.properties.set(name, value);
    return warning === null || value === null ? [] : [warning];
  }
  const { variables } = session;
  const spellings = [...variables.keys()].filter((known) => known.toUpperCase() === name.toUpperCase());
  for (const spelling of spellings) variables.delete(spelling);
  if (value === null) return spellings.length > 0 ? [] : [`variable ${name} is not defined`];
  if (variables.size >= VARIABLES_MAX) throw new SqlError(`a session can have at most ${VARIABLES_MAX} variables`, at);
  variables.set(name, value);
  return [];
}
