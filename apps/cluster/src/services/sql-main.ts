/** Entry point of the SQL service process. The parent process specifies the cluster. */
import { openSql } from "../sql/open-sql.ts";
import { readSqlProperties, SQL_RESOURCES } from "../sql/sql-properties.ts";
import { runService } from "./run-service.ts";
import { openServiceAccess } from "./service-access.ts";

runService(async (start, onWork) => {
  const { bootstrap, access, readOnly = false, schemaRegistry, sql } = start;
  if (sql === undefined) throw new TypeError("the SQL service needs a state directory");
  requireReservation(start.security?.["vitrine.admin.resources"]);
  const { client, security, cluster } = await openServiceAccess("SQL", start);
  const settings = readSqlProperties(sql.config);
  if (!settings.ok) throw new Error(settings.sentence);
  return openSql({
    bootstrap,
    client,
    readOnly,
    settings: settings.value,
    stateDir: sql.stateDir,
    isStateTemporary: sql.isStateTemporary,
    ownServices: { schemaRegistry, connect: sql.connect },
    access,
    tls: security,
    cluster,
    onWork,
  });
});

/** A bundle from an earlier release lacks these, and a user who can write a command can run a query as any user. */
function requireReservation(setting: string | undefined): void {
  const reserved = setting?.split(",").map((entry) => entry.trim());
  if (reserved === undefined || SQL_RESOURCES.every((resource) => reserved.includes(resource))) return;
  throw new Error(
    `vitrine.admin.resources does not reserve the SQL service's resources; add ${SQL_RESOURCES.join(",")} on ` +
      "every node, or run vitrine bundle again",
  );
}
