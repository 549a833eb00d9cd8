/**
 * Runs several statements in one round trip, as the JDBC driver runs a batch. PostgreSQL parses equal statements that
 * follow each other once, and executes the first while the later ones are still being sent.
 *
 * They use the unnamed prepared statement. A named one would keep the parameter types of its first use, and so round
 * the values of a column that has since changed from `real` to `double precision`.
 */
import type { Client, Connection, Submittable } from "pg";
import type { SqlRow, SqlValue } from "./database.ts";

export interface Statement {
  readonly text: string;
  readonly values: SqlRow;
}

/** The statements must return no rows. The first error skips the rest. */
export function executeAll(client: Client, statements: readonly Statement[]): Promise<void> {
  return new Promise((resolve, reject) => {
    client.query(new Batch(statements, (error) => (error === undefined ? resolve() : reject(error))));
  });
}

/** A query type of our own, which `pg` calls through these methods. */
class Batch implements Submittable {
  /** `pg` wraps it to end the query's timeout. */
  callback: (error?: Error) => void;
  readonly #statements: readonly Statement[];

  constructor(statements: readonly Statement[], callback: (error?: Error) => void) {
    this.#statements = statements;
    this.callback = callback;
  }

  submit(connection: Connection): void {
    for (const [at, { text, values }] of this.#statements.entries()) {
      connection.stream.cork();
      if (text !== this.#statements[at - 1]?.text) connection.parse({ name: "", text, types: [] }, true);
      connection.bind({ values: values.map(parameterOf) }, true);
      connection.execute({}, true);
      connection.stream.uncork();
    }
    connection.sync();
  }

  handleCommandComplete(): void {}

  handleError(error: Error): void {
    this.callback(error);
  }

  handleReadyForQuery(): void {
    this.callback();
  }
}

function parameterOf(value: SqlValue): string | Buffer | null {
  if (typeof value === "string" || value === null) return value;
  return value instanceof Uint8Array ? Buffer.from(value.buffer, value.byteOffset, value.length) : String(value);
}
