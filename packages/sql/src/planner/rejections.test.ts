import { expect, test } from "vitest";
import { SqlError } from "../language/errors.ts";
import { alterSource, defineSource } from "./define-source.ts";
import { planInsertValues } from "./plan-insert.ts";
import { planCreateAs, planInsertSelect } from "./plan-persistent.ts";
import { planTransient } from "./plan-query.ts";
import { catalog, json, parse } from "./test-catalog.ts";

function run(sql: string): unknown {
  const statement = parse(sql);
  if (statement.kind === "select") return planTransient(statement.query, catalog);
  if (statement.kind === "createAs") return planCreateAs(statement, catalog);
  if (statement.kind === "create") return defineSource(statement);
  if (statement.kind === "alter") return alterSource(statement, catalog);
  if (statement.kind === "insertSelect") return planInsertSelect(statement, catalog);
  return planInsertValues(parse(sql), catalog);
}

// The error must point at the token after ^, or anywhere if there is none.
test.each([
  ["XP1", "SELECT * FROM ^userz", "did you mean USERS?"],
  ["XP1", "SELECT ^tagz FROM s", "did you mean TAGS?"],
  ["XP1", 'SELECT * FROM s WHERE id = ^"paris"', "put a string in single quotes, as in 'paris'"],
  ["XP1", "SELECT ^id, COUNT(*) FROM s GROUP BY 1", "a constant, not a position, so write GROUP BY ID"],
  ["XP1", "SELECT ^a.b FROM nested", "A->field"],
  ["XP1", "SELECT ^id FROM s JOIN cities ON n = cities.id", "write S.ID or CITIES.ID"],
  ["XP1", "SELECT * FROM s JOIN ^s WITHIN 1 HOUR ON s.id = s.id", "its own alias"],
  ["XP1", "SELECT n + 1 AS more FROM s WHERE ^more > 1", "repeat its expression"],
  ["XP2", "SELECT ^WINDOWSTART FROM s", "needs a WINDOW clause"],
  ["XP3", "SELECT * FROM s WHERE ROWTIME > ^'noon'", "not a valid timestamp"],
  ["XP4", "SELECT * FROM s WHERE ^n", "needs a BOOLEAN"],
  ["XP4", "SELECT u FROM s WHERE ^COUNT(*) > 1 GROUP BY u", "not allowed in WHERE"],
  ["XP4", "SELECT SUM(^COUNT(*)) FROM s", "not allowed in an argument of SUM"],
  ["XP4", "SELECT * FROM s WHERE ^EXPLODE(tags) = 'a'", "not allowed in WHERE"],
  ["XP5", "SELECT n, ^u AS n FROM s", "two columns named N"],
  ["XP5", "SELECT ^NULL FROM s", "CAST(NULL AS STRING)"],
  ["XP7", "SELECT ^n->* FROM s", "needs a STRUCT"],
  ["XP8", "SELECT * FROM users PARTITION BY ^city", "needs a stream"],
  ["XP8", "SELECT u, COUNT(*) FROM s GROUP BY u PARTITION BY ^u", "GROUP BY sets the key"],
  ["XP9", "SELECT COUNT(*) FROM nested GROUP BY ^m", "cannot contain a MAP"],
  ["XP9", "SELECT COUNT(*) FROM s GROUP BY u, ^s.u", "twice"],
  ["XP11", "SELECT * FROM s a JOIN ^s b WITHIN 1 HOUR ON a.id = b.id", "join the copy"],
  ["XP11", "SELECT * FROM s JOIN users ON u = name OR n = city", "must be an equality"],
  ["XP12", "SELECT * FROM s LEFT JOIN users ON u = name AND n = ^city", "only the primary key"],
  ["XP11", "SELECT * FROM s JOIN pairs ON n = a AND ^n = b", "same expression twice"],
  ["XP11", "SELECT * FROM s JOIN users ON u = 'a'", "does not compare the two sides"],
  ["XP11", "SELECT * FROM s JOIN users ON ^title = name JOIN cities c ON n = c.id", "before it is joined"],
  ["XP11", "SELECT * FROM p JOIN cities c ON ^paid = c.id", "write CAST(P.PAID AS INTEGER)"],
  ["XP12", "SELECT * FROM s ^JOIN p ON s.id = p.id", "WITHIN 1 HOUR"],
  ["XP12", "SELECT * FROM s ^JOIN users WITHIN 1 HOUR ON u = name", "remove WITHIN"],
  ["XP12", "SELECT * FROM s ^FULL JOIN users ON u = name", "INNER or LEFT"],
  ["XP12", "SELECT * FROM users ^JOIN s ON u = name", "put the stream first"],
  ["XP12", "SELECT * FROM s JOIN users ON n = ^city", "replace USERS.CITY with USERS.NAME"],
  ["XP12", "SELECT * FROM s JOIN pairs ON n = ^a", "several columns"],
  ["XP12", "SELECT * FROM users RIGHT JOIN cities ON ^city = id", "primary key of both sides"],
  [
    "XP12",
    "SELECT * FROM av FULL JOIN cities c ON av.id = c.id FULL JOIN sizes z ON ^av.id = z.id",
    "a table for each join",
  ],
  ["XP15", "SELECT * FROM s ^JOIN wt ON s.id = wt.id", "same windows"],
  ["XP15", "SELECT * FROM ws JOIN wt ON ^c = wt.id", "only on their key"],
  ["XP16", "SELECT ^n, COUNT(*) FROM s GROUP BY u", "neither grouped nor aggregated"],
  ["XP16", "SELECT u FROM s GROUP BY u HAVING ^n > 1", "neither grouped nor aggregated"],
  ["XP16", "SELECT MAX(^WINDOWEND) FROM s WINDOW SESSION (1 HOUR) GROUP BY u", "not available in an argument of MAX"],
  ["XP16", "SELECT u FROM s WINDOW SESSION (1 HOUR) WHERE ^WINDOWEND > 0 GROUP BY u", "not available in WHERE"],
  ["XP16", "SELECT u FROM s HAVING n > 1", "use WHERE"],
  ["XP17", "CREATE TABLE o AS SELECT ^COUNT(*) FROM s", "needs GROUP BY"],
  ["XP18", "SELECT u FROM s WINDOW SESSION (1 HOUR)", "needs an aggregation"],
  ["XP18", "SELECT COUNT(*) FROM users WINDOW SESSION (1 HOUR) GROUP BY city", "needs a stream"],
  ["XP18", "SELECT COUNT(*) FROM s GROUP BY u ^EMIT FINAL", "windowed aggregation"],
  [
    "XP18",
    "SELECT COUNT(*) FROM s WINDOW TUMBLING (SIZE 1 HOUR, RETENTION 1 HOUR, GRACE PERIOD 1 SECOND)",
    "RETENTION",
  ],
  ["XP18", "SELECT COUNT(*) FROM s WINDOW HOPPING (SIZE 1 DAY, ADVANCE BY 1 MILLISECOND)", "increase ADVANCE BY"],
  ["XP19", "SELECT ^MAX(city) FROM users EMIT CHANGES", "cannot aggregate a table"],
  ["XP20", "SELECT ^EXPLODE(ARRAY[city]) FROM users EMIT CHANGES", "needs a stream"],
  ["XP20", "SELECT ^EXPLODE(tags), COUNT(*) FROM s GROUP BY tags", "not allowed in a query that aggregates"],
  ["XP17", "SELECT * FROM s ORDER BY ^n", "only in pull queries"],
  ["XP21", "CREATE STREAM o (v INT) WITH (^KAFKA_TOPIK='o')", "did you mean KAFKA_TOPIC?"],
  ["XP21", "CREATE STREAM ^o (v INT) WITH (FORMAT='JSON')", "add WITH (KAFKA_TOPIC"],
  ["XP21", "CREATE STREAM ^o (v INT) WITH (KAFKA_TOPIC='o')", "add VALUE_FORMAT"],
  ["XP21", "CREATE STREAM o (v INT) WITH (KAFKA_TOPIC='o', ^FORMAT='jsno')", "did you mean JSON?"],
  ["XP21", `CREATE STREAM o (v INT) ${json("o", ", ^FORMAT='JSON'")}`, "cannot be combined"],
  ["XP21", `CREATE STREAM o (v INT) ${json("o", ", ^PARTITIONS=0")}`, "an integer from 1"],
  ["XP21", `CREATE STREAM o (v INT) ${json("o", ", ^VALUE_DELIMITER=';'")}`, "does not apply to the format JSON"],
  ["XP21", "CREATE STREAM o WITH (^VALUE_DELIMITER='ab') AS SELECT * FROM bare", "one character"],
  ["XP21", "CREATE STREAM o WITH (^WINDOW_TYPE='SESSION') AS SELECT * FROM s", "not a property"],
  ["XP21", "CREATE TABLE o WITH (^RETENTION_MS=1) AS SELECT * FROM users", "compacted"],
  ["XP21", "CREATE STREAM ^`a b` AS SELECT * FROM s", "set KAFKA_TOPIC"],
  ["XP21", `CREATE STREAM o (k INT KEY, v INT) ${json("o", ", ^WINDOW_TYPE='HOPPING'")}`, "add WINDOW_SIZE"],
  [
    "XP21",
    `CREATE STREAM o (k INT KEY, v INT) ${json("o", ", WINDOW_TYPE='HOPPING', ^WINDOW_SIZE='1 WEEK'")}`,
    "time unit",
  ],
  ["XP22", "CREATE TABLE ^o AS SELECT u, n, COUNT(*) FROM s GROUP BY u, n", "KEY_FORMAT"],
  ["XP22", "CREATE STREAM o WITH (^KEY_FORMAT='NONE') AS SELECT * FROM s", "NONE"],
  ["XP22", "CREATE STREAM o WITH (^WRAP_SINGLE_VALUE=true) AS SELECT * FROM s", "exactly one value column"],
  ["XP22", "CREATE STREAM o WITH (^WRAP_SINGLE_VALUE=true) AS SELECT v FROM bare", "never wraps"],
  ["XP22", "CREATE STREAM o WITH (FORMAT='PROTOBUF', ^WRAP_SINGLE_VALUE=false) AS SELECT * FROM p", "always wraps"],
  ["XP23", "CREATE STREAM o WITH (TIMESTAMP='u', ^TIMESTAMP_FORMAT='yyyy-MM-ddTHH') AS SELECT * FROM s", "pattern"],
  ["XP23", "CREATE STREAM o WITH (^TIMESTAMP='payd') AS SELECT * FROM p", "did you mean PAID?"],
  ["XP23", "CREATE STREAM o WITH (^TIMESTAMP='n') AS SELECT * FROM s", "use a BIGINT"],
  ["XP23", "CREATE STREAM o WITH (^TIMESTAMP='u') AS SELECT * FROM s", "add its pattern"],
  ["XP23", "CREATE STREAM o WITH (TIMESTAMP='paid', ^TIMESTAMP_FORMAT='yyyy') AS SELECT * FROM p", "needs no pattern"],
  ["XP24", `CREATE TABLE ^o (v INT) ${json("o")}`, "no primary key"],
  ["XP24", `CREATE TABLE o (^k INT KEY, v INT) ${json("o")}`, "write PRIMARY KEY"],
  ["XP24", `CREATE STREAM o (^k INT PRIMARY KEY, v INT) ${json("o")}`, "write KEY"],
  ["XP24", `CREATE STREAM ^o ${json("o")}`, "has no columns"],
  ["XP24", `CREATE STREAM o (^rowtime BIGINT) ${json("o")}`, "pseudo-column"],
  ["XP24", `CREATE STREAM o (v INT, ^t STRING HEADER('t')) ${json("o")}`, "declare it as BYTES"],
  [
    "XP24",
    `CREATE STREAM o (a ARRAY<STRUCT<key STRING, value BYTES>> HEADERS, ^t BYTES HEADER('t')) ${json("o")}`,
    "already reads",
  ],
  ["XP24", "CREATE STREAM o (v INT) WITH (KAFKA_TOPIC='o', VALUE_FORMAT='AVRO', ^VALUE_SCHEMA_ID=1)", "also declares"],
  ["XP24", "ALTER TABLE ^s ADD COLUMN z INT", "use ALTER STREAM"],
  ["XP24", "ALTER STREAM s ADD COLUMN ^n INT", "already exists"],
  ["XP26", "CREATE STREAM o AS SELECT ^n FROM s", "add ID"],
  ["XP26", "CREATE STREAM o AS SELECT ^n FROM s JOIN users ON u = name", "add S.U or USERS.NAME"],
  ["XP26", "CREATE TABLE o AS SELECT ^c.* FROM cities c FULL JOIN av ON c.id = av.id", "add ROWKEY"],
  ["XP26", "CREATE STREAM o AS SELECT id, ^id AS again, n FROM s", "AS_VALUE(ID)"],
  ["XP26", "CREATE STREAM o AS SELECT ^id FROM s", "only key columns"],
  ["XP26", "CREATE STREAM o AS SELECT id, ^ROWTIME FROM s", "rename it with AS"],
  ["XP26", "CREATE STREAM o AS SELECT * FROM s ^LIMIT 1", "LIMIT"],
  ["XP26", "^CREATE STREAM o AS SELECT u, COUNT(*) FROM s GROUP BY u", "use CREATE TABLE"],
  ["XP26", "^CREATE TABLE o AS SELECT * FROM s", "use CREATE STREAM"],
  ["XP27", "CREATE STREAM o WITH (^KAFKA_TOPIC='s') AS SELECT * FROM s", "its own output"],
  ["XP28", "INSERT INTO ^users SELECT * FROM s", "cannot write to the table"],
  ["XP28", "INSERT INTO ^ro SELECT * FROM p", "read-only"],
  ["XP28", "INSERT INTO p SELECT ^u, n AS paid FROM s PARTITION BY u", "the key of the query is (U STRING)"],
  ["XP28", "INSERT INTO p SELECT id, ^n FROM s", "no value column N"],
  ["XP28", "INSERT INTO p SELECT id, ^u AS paid FROM s", "convert it with CAST"],
  ["XP28", "INSERT INTO s SELECT id, x AS n FROM wide", "does not select U"],
  ["XP28", "INSERT INTO ^p SELECT id, c AS paid FROM ws", "same windows"],
  ["XP29", "INSERT INTO p VALUES (1, 2, ^3)", "one for each of ID, PAID"],
  ["XP29", "INSERT INTO p (^ROWOFFSET) VALUES (1)", "read-only"],
  ["XP29", "INSERT INTO h (^trace) VALUES (NULL)", "read-only"],
  ["XP29", "INSERT INTO p VALUES (^TRUE, 2)", "invalid value for ID"],
  ["XP29", "INSERT INTO p VALUES (1 / 0, 2)", "invalid value for ID"],
  ["XP29", "INSERT INTO users VALUES (^ann, 2)", "single quotes"],
  ["XP29", "INSERT INTO users (city) VALUES (^1)", "primary key is NULL"],
  ["XP29", "INSERT INTO p (ROWTIME) VALUES (^-1)", "out of range"],
  ["XP29", "INSERT INTO ^wt VALUES (1, 2)", "has a window"],
])("%s rejects %s", (_, marked, reason) => {
  let error: unknown;
  try {
    run(marked.replace("^", ""));
  } catch (thrown) {
    error = thrown;
  }
  expect(error).toBeInstanceOf(SqlError);
  expect((error as SqlError).reason).toContain(reason);
  expect((error as SqlError).at?.offset).toEqual(marked.includes("^") ? marked.indexOf("^") : expect.any(Number));
});
