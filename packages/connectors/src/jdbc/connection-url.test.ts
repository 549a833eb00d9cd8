import { expect, test } from "vitest";
import { connectionUrlProblem, describeAddress, parseConnectionUrl } from "./connection-url.ts";

test("IO47 hosts, account and parameters are read as the JDBC driver and libpq read them", () => {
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
  ["sqlite::memory:", "must name a file"],
  ["jdbc:mysql://h/db", "must begin with sqlite: or postgresql://"],
])("IO47 %s is rejected", (url, problem) => {
  expect(connectionUrlProblem(url)).toContain(problem);
});
