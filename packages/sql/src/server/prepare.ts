import type { Statement } from "../language/statement.ts";
import { prepareRebuild } from "../rebuild/prepare-rebuild.ts";
import { rejectVisitor } from "./authorization.ts";
import {
  prepareAlterSystem,
  prepareControl,
  prepareCreateType,
  prepareDrop,
  prepareDropType,
} from "./prepare-control.ts";
import { prepareAlter, prepareCreate, prepareCreateAs, prepareInsertSelect } from "./prepare-create.ts";
import type { Prepared, StatementContext } from "./statement-context.ts";

const CHANGE_KINDS = [
  "create",
  "createAs",
  "insertSelect",
  "alter",
  "drop",
  "createType",
  "dropType",
  "control",
  "rebuild",
  "alterSystem",
] as const;

export type ChangeStatement = Statement & { readonly kind: (typeof CHANGE_KINDS)[number] };

export function isChange(statement: Statement): statement is ChangeStatement {
  return CHANGE_KINDS.some((kind) => kind === statement.kind);
}

/** Validates a statement that changes the catalog. It has no side effects. */
export function prepare(statement: ChangeStatement, context: StatementContext): Prepared | Promise<Prepared> {
  rejectVisitor(context.session.caller, statement.at);
  switch (statement.kind) {
    case "create":
      return prepareCreate(statement, context);
    case "createAs":
      return prepareCreateAs(statement, context);
    case "insertSelect":
      return prepareInsertSelect(statement, context);
    case "alter":
      return prepareAlter(statement, context);
    case "drop":
      return prepareDrop(statement, context);
    case "createType":
      return prepareCreateType(statement, context);
    case "dropType":
      return prepareDropType(statement, context);
    case "control":
      return prepareControl(statement, context);
    case "rebuild":
      return prepareRebuild(statement, context);
    case "alterSystem":
      return prepareAlterSystem(statement, context);
  }
}
