import { expect, test } from "vitest";
import { SqlError } from "../language/errors.ts";
import type { Entity } from "./entities.ts";
import { problemOf, StatementError } from "./errors.ts";

function sideEffectsOf(statement: string, earlier: readonly Entity[] = []) {
  const unavailable = new SqlError("one-0 has no leader", undefined, "notReady");
  return problemOf(new StatementError(unavailable, statement, earlier)).side_effects;
}

test.each(["SELECT COUNT(*) FROM one", "(select 1)", "PRINT one", "SHOW TOPICS", "DESCRIBE one", "ASSERT TOPIC one"])(
  "a server error in %s has no side effects, unless an earlier statement made a change",
  (statement) => {
    expect(sideEffectsOf(statement)).toBe("none");
    expect(sideEffectsOf(statement, [{ "@type": "inserted" }])).toBe("possible");
  },
);

test.each(["INSERT INTO two SELECT * FROM one", "CREATE STREAM two AS SELECT * FROM one", "DROP STREAM one"])(
  "a server error in %s may have side effects",
  (statement) => {
    expect(sideEffectsOf(statement)).toBe("possible");
  },
);
