/** Entry point of the SQL service process. The parent process specifies the cluster. */
import { readSqlProperties } from "../properties-file.ts";
import { openSql } from "../sql/open-sql.ts";
import { SQL_RESOURCES } from "../sql/sql-properties.ts";
import { runService } from "./run-service.ts";
import { openServiceAccess } from "./service-access.ts";

runService(async (start, onWork, setReporter, deferWork) => {
  const { bootstrap, access, readOnly = false, options, services } = start;
  requireReservation(start.security?.["vitrine.admin.resources"]);
  const { client, security, cluster } = await openServiceAccess("SQL", start);
  const settings = readSqlProperties(options.sqlConfig);
  if (!settings.ok) throw new Error(settings.message);
  return openSql({
    bootstrap,
    client,
    readOnly,
    isEphemeral: start.ephemeral,
    settings: settings.value,
    stateDir: start.sqlStateDir,
    isStateTemporary: start.dataDir === null,
    ownServices: { schemaRegistry: services.schema_registry ?? null, connect: services.connect ?? null },
    access,
    tls: security,
    cluster,
    onWork,
    setReporter,
    deferWork,
  });
});

/**
 * Requires `vitrine.admin.resources`, if set, to reserve the SQL service's resources, which a bundle from an earlier
 * release does not. A user who could write to the command topic could run a query as any other user.
 */
function requireReservation(setting: string | undefined): void {
  const reserved = setting?.split(",").map((entry) => entry.trim());
  if (reserved === undefined || SQL_RESOURCES.every((resource) => reserved.includes(resource))) return;
  throw new Error(
    `vitrine.admin.resources does not reserve the SQL service's resources; add ${SQL_RESOURCES.join(",")} on ` +
      "every node, or run vitrine bundle again",
  );
}
