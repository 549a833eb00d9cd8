/** Entry point of the SQL service process. The parent process specifies the cluster. */
import { readSqlProperties } from "../properties-file.ts";
import { openSql } from "../sql/open-sql.ts";
import { runService } from "./run-service.ts";
import { openServiceAccess } from "./service-access.ts";

runService(async (start, onWork, setReporter, deferWork) => {
  const { bootstrap, access, readOnly = false, options, services } = start;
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
