import { expect, test } from "vitest";
import { connectionUrlProblem, describeAddress, parseConnectionUrl } from "./connection-url.ts";

test("hosts, account and parameters are read as the JDBC driver and libpq read them (IO47)", () => {
  const address = parseConnectionUrl(
    "jdbc:postgresql://me:p%40ss@[::1]:6543,standby/my%20db?user=you&ApplicationName=a+b&reWriteBatchedInserts=true",
  );
  expect(address).toEqual({
    dialect: "postgresql",
    hosts: [
      { host: "::1", port: 6543 },
      { host: "standby", port: 5432 },
    ],
    database: "my db",
    parameters: new Map(Object.entries({ user: "you", password: "p@ss", application_name: "a b" })),
  });
  expect(describeAddress(address)).toBe("PostgreSQL at ::1:6543,standby:5432/my db");
});

test.each([
  ["postgresql://h/db?searchpath=a", "the parameter searchpath is not supported"],
  ["postgresql://h/db?sslmode=on", "on is not a valid value of the parameter sslmode"],
  ["postgresql:///db", "must name a host"],
  ["sqlite:a.db?journal_mode=wal;DROP", "not a valid value"],
  ["postgresql://h:65536/db", "must name a host"],
  ["postgresql://h:port/db", "must name a host"],
  ["sqlite:", "must name a file"],
  ["my-postgresql://h/db", "must begin with"],
  ["sqlite::memory:", "must name a file"],
  ["jdbc:mysql://h/db", "must begin with sqlite: or postgresql://"],
])("%s is rejected (IO47)", (url, problem) => {
  expect(connectionUrlProblem(url)).toContain(problem);
});

test.each([
  ["postgres://h", "h", 5432, "", {}],
  ["postgres://me@h:65535/jdbc:100%", "h", 65_535, "jdbc:100%", { user: "me" }],
  ["postgres://:a:b@c@%2Frun/db", "/run", 5432, "db", { password: "a:b@c" }],
  ["postgres://m%65:a@h/db?password=b", "h", 5432, "db", { user: "me", password: "b" }],
  ["postgres://h:1/db?host=other&port=22", "other", 22, "db", { host: "other", port: "22" }],
  ["postgres://h/db?connectTimeout=5&charSet=x", "h", 5432, "db", { connect_timeout: "5" }],
  ["postgres://h/db?loginTimeout=5", "h", 5432, "db", { connect_timeout: "5" }],
])("%s is parsed", (url, host, port, database, given) => {
  const parameters = new Map(Object.entries(given));
  expect(parseConnectionUrl(url)).toEqual({ dialect: "postgresql", hosts: [{ host, port }], database, parameters });
});

test("a SQLite database is described by its path", () => {
  expect(describeAddress(parseConnectionUrl("jdbc:sqlite:file:/srv/a.db?busy_timeout=1"))).toBe("/srv/a.db");
});

test.each([
  ["postgres://h?ssl", "true"],
  ["postgres://h?sslmode", "require"],
  ["postgres://h?targetServerType", "primary"],
  ["postgres://h?socketTimeout", "30"],
  ["sqlite:a?foreign_keys", "OFF"],
  ["sqlite:a?journal_mode", "WAL"],
  ["sqlite:a?synchronous", "2"],
])("%s takes %s, but nothing around it", (url, value) => {
  const valid = [value, `x${value}`, `${value}x`].filter((one) => connectionUrlProblem(`${url}=${one}`) === null);
  expect(valid).toEqual([value]);
});
