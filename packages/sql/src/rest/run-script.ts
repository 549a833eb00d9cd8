/** Runs the statements of a script one at a time, because each may define what the next one uses. */
import { SqlError } from "../language/errors.ts";
import type { StatementText } from "../language/statement.ts";
import type { Session } from "../server/caller.ts";
import type { ParsedStatement } from "../server/service.ts";
import { assertSchema, assertTopic } from "./assertions.ts";
import { ConnectorStatements } from "./connectors.ts";
import type { RestContext } from "./context.ts";
import { type Entity, entityOf, warningEntity } from "./entities.ts";
import { StatementError, toSqlError } from "./errors.ts";

/** Limits the results of one script, as JSON. */
const RESULT_CHARS_MAX = 32 * 1024 * 1024;

export class ScriptRun {
  /** The results so far. */
  readonly entities: Entity[] = [];
  readonly #context: RestContext;
  readonly #session: Session;
  #resultChars = 0;

  constructor(context: RestContext, session: Session) {
    this.#context = context;
    this.#session = session;
  }

  /** Returns the statement's result, if it has one. Throws a `StatementError`. */
  async run(text: StatementText): Promise<Entity | null> {
    try {
      this.#session.signal.throwIfAborted();
      if (this.#resultChars > RESULT_CHARS_MAX)
        throw new SqlError(`the results are longer than ${RESULT_CHARS_MAX} characters; split the script`, text.at);
      const { entity, warnings } = await this.#execute(await this.#context.service.parse(text, this.#session));
      const shown = entity ?? (warnings.length === 0 ? null : warningEntity(warnings.join(" ")));
      if (shown === null) return null;
      const messages = warnings.map((message) => ({ message }));
      const result = { "@type": shown["@type"], statementText: text.text, ...(shown as object), warnings: messages };
      this.#resultChars += JSON.stringify(result).length;
      this.entities.push(result);
      return result;
    } catch (error) {
      throw this.failure(error, text);
    }
  }

  /** An error without a position of its own gets that of the statement. */
  failure(error: unknown, { text, at }: StatementText): StatementError {
    const cause = toSqlError(error, this.#context.onError);
    const isLocated = cause.at !== undefined || cause.code !== "badStatement";
    return new StatementError(isLocated ? cause : new SqlError(cause.reason, at), text, this.entities);
  }

  async #execute(parsed: ParsedStatement): Promise<{ entity: Entity | null; warnings: readonly string[] }> {
    const external = this.#executeExternal(parsed);
    if (external !== null) {
      const entity = await external;
      return { entity, warnings: [] };
    }
    const result = await this.#context.service.execute(parsed, this.#session);
    return { entity: entityOf(result), warnings: result.warnings };
  }

  /** Null for the statements that the service runs. */
  #executeExternal({ statement }: ParsedStatement): Promise<Entity> | null {
    const connectors = new ConnectorStatements(this.#context, this.#session, statement.at);
    if (statement.kind === "createConnector") return connectors.create(statement);
    if (statement.kind === "dropConnector") return connectors.drop(statement);
    if (statement.kind === "describeConnector") return connectors.describe(statement.name.name);
    if (statement.kind === "show" && statement.listing.includes("CONNECTOR")) return connectors.list(statement.listing);
    if (statement.kind === "assertTopic") return assertTopic(statement, this.#context, this.#session);
    if (statement.kind === "assertSchema") return assertSchema(statement, this.#context, this.#session);
    return null;
  }
}
