/** Streaming SQL: ksqlDB's language and REST API on `vitrine/streams`. */
export * from "./language/index.ts";
export { createSqlServer, type SqlServerOptions } from "./rest/server.ts";
export { openSqlService } from "./server/sql-service.ts";
