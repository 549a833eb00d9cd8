/** Which tier and suite run each test file. The choice depends only on the file's path. */
import { globSync } from "node:fs";
import { basename } from "node:path";
import { ROOT } from "../run-command.ts";

/** `pnpm test` runs `quick`, and `pnpm test full` runs `quick` and `full`. */
export const TIERS = ["quick", "full", "long"] as const;
export type Tier = (typeof TIERS)[number];

/** On two slow cores. The budget of `full` includes `quick`. */
export const BUDGET_MINUTES: Readonly<Record<Tier, number>> = { quick: 5, full: 35, long: 120 };

export type SuiteName = "check" | "unit" | "sim" | "processes" | "browser";

/** The curl tour, a Kafka client, and a browser that kills a broker. */
export const MAIN_JOB_FILES: readonly string[] = [
  "e2e/tests/console/kill-leader.spec.ts",
  "e2e/tests/http/curl-tour.test.ts",
  "e2e/tests/package/ephemeral.test.ts",
];

/** They analyse the whole repository, so `pnpm check` runs them. */
export const STATIC_CHECK_FILES: readonly string[] = ["packages/chosen-names.test.ts"];

/** Unit test files that need seconds for their work: many seeds, real files, threads or a compiler. */
export const SLOW_UNIT_FILES: readonly string[] = [
  "apps/cli/src/commands/produce/every-reader.test.ts",
  "apps/console/src/features/flow/flow.test.ts",
  "apps/console/src/features/group/group-page.test.ts",
  "apps/console/src/features/group/group.test.ts",
  "apps/console/src/features/topic/messages/messages-tab.test.ts",
  "apps/server/src/data-directory/node-directory.test.ts",
  "apps/server/src/node/security/user-removal.test.ts",
  "apps/server/src/backup/check-complete.test.ts",
  "apps/server/src/quorum/restore.test.ts",
  "apps/server/src/quorum/steps.test.ts",
  "apps/server/src/secure/own-certificate.test.ts",
  "apps/server/src/services/service-port.test.ts",
  "apps/vitrine/src/build-for-pages.test.ts",
  "apps/vitrine/src/image-files.test.ts",
  "apps/vitrine/src/test-controls.test.ts",
  "e2e/faults/queue-defaults/simulated.test.ts",
  "e2e/tools/timelines/timelines.test.ts",
  "packages/broker/test/absent-replica.test.ts",
  "packages/broker/test/compact-now-model.test.ts",
  "packages/broker/test/compaction.test.ts",
  "packages/broker/test/faults.test.ts",
  "packages/broker/test/fitness.test.ts",
  "packages/broker/test/list-offsets.test.ts",
  "packages/broker/test/listener/sasl.test.ts",
  "packages/broker/test/listener/tls.test.ts",
  "packages/broker/test/setting-ranges.test.ts",
  "packages/broker/test/share-queue-safety.test.ts",
  "packages/broker/test/share-retention.test.ts",
  "packages/connect/test/apache-workers.test.ts",
  "packages/connect/test/configuration.test.ts",
  "packages/connect/test/tasks.test.ts",
  "packages/connect/test/topics.test.ts",
  "packages/connect/test/worker.test.ts",
  "packages/connect/test/workers.test.ts",
  "packages/connectors/src/jdbc/database.test.ts",
  "packages/connectors/src/jdbc/postgres-connection.test.ts",
  "packages/connectors/src/jdbc/replica/replica-task.test.ts",
  "packages/connectors/src/jdbc/sink/column-value.test.ts",
  "packages/connectors/src/jdbc/sink/row-writer.test.ts",
  "packages/connectors/src/jdbc/sink/sql-times.test.ts",
  "packages/connectors/src/jdbc/sink/table-shapes.test.ts",
  "packages/connectors/src/jdbc/source/table-poll.test.ts",
  "packages/connectors/src/postgres/consistency/catalog-watch.test.ts",
  "packages/connectors/src/postgres/database/catalog.test.ts",
  "packages/connectors/src/postgres/database/connection.test.ts",
  "packages/connectors/src/postgres/database/publication.test.ts",
  "packages/connectors/src/postgres/database/snapshot-reader.test.ts",
  "packages/connectors/src/postgres/incremental/incremental-snapshots.test.ts",
  "packages/connectors/src/postgres/incremental/signal-topic.test.ts",
  "packages/connectors/src/postgres/postgres-task.test.ts",
  "packages/connectors/src/postgres/standby.test.ts",
  "packages/connectors/src/registry-converters/registry-converters.test.ts",
  "packages/connectors/src/registry-converters/schema-evolution.test.ts",
  "packages/connectors/src/s3/s3.test.ts",
  "packages/coordinators/test/group/model.test.ts",
  "packages/coordinators/test/share-partition/model.test.ts",
  "packages/formats/src/json-schema/readable.test.ts",
  "packages/formats/src/protobuf/readable.test.ts",
  "packages/http-api/src/reading/subscriptions/session-access.test.ts",
  "packages/http-api/test/admin.test.ts",
  "packages/http-api/test/attached-acls.test.ts",
  "packages/http-api/test/authentication.test.ts",
  "packages/http-api/test/catching-up.test.ts",
  "packages/http-api/test/conditional-writes.test.ts",
  "packages/http-api/test/consistent-read.test.ts",
  "packages/http-api/test/cors.test.ts",
  "packages/http-api/test/delivery-model/delivery-model.test.ts",
  "packages/http-api/test/deployed-pages.test.ts",
  "packages/http-api/test/gateway-merge.test.ts",
  "packages/http-api/test/key-model.test.ts",
  "packages/http-api/test/key-limits.test.ts",
  "packages/http-api/test/live-client.test.ts",
  "packages/http-api/test/long-lists.test.ts",
  "packages/http-api/test/manual-questions.test.ts",
  "packages/http-api/test/manual.test.ts",
  "packages/http-api/test/openapi.test.ts",
  "packages/http-api/test/page-client.test.ts",
  "packages/http-api/test/page-current.test.ts",
  "packages/http-api/test/page-model.test.ts",
  "packages/http-api/test/page-sessions.test.ts",
  "packages/http-api/test/page-state.test.ts",
  "packages/http-api/test/page-store-writes.test.ts",
  "packages/http-api/test/page-stores.test.ts",
  "packages/http-api/test/principals.test.ts",
  "packages/http-api/test/produce-faults.test.ts",
  "packages/http-api/test/produce.test.ts",
  "packages/http-api/test/read-failover.test.ts",
  "packages/http-api/test/read.test.ts",
  "packages/http-api/test/recreated.test.ts",
  "packages/http-api/test/rejected-uploads.test.ts",
  "packages/http-api/test/revocation.test.ts",
  "packages/http-api/test/search-order.test.ts",
  "packages/http-api/test/search.test.ts",
  "packages/http-api/test/shared-tail-model.test.ts",
  "packages/http-api/test/shared-tail.test.ts",
  "packages/http-api/test/snapshots.test.ts",
  "packages/http-api/test/socket-produce.test.ts",
  "packages/http-api/test/store-model/store-model.test.ts",
  "packages/http-api/test/stray-bodies.test.ts",
  "packages/http-api/test/tail.test.ts",
  "packages/http-api/test/stalled-readers.test.ts",
  "packages/http-api/test/text-as-saved.test.ts",
  "packages/http-api/test/tombstones.test.ts",
  "packages/http-api/test/unread-receipts.test.ts",
  "packages/http-api/test/write-status.test.ts",
  "packages/http-api/test/ws-backpressure.test.ts",
  "packages/http-api/test/ws-records.test.ts",
  "packages/live-client/src/stores/shared-interleavings.test.ts",
  "packages/metadata/src/model.test.ts",
  "packages/monitoring/src/cluster-problems/dormant-groups.test.ts",
  "packages/monitoring/src/cluster-problems/obstacles.test.ts",
  "packages/monitoring/src/cluster-problems/slow-consumers.test.ts",
  "packages/operations/src/lab/cluster-lab.test.ts",
  "packages/operations/src/move/move-model.test.ts",
  "packages/operations/test/waits/wait-model.test.ts",
  "packages/protocol/test/fuzz.test.ts",
  "packages/protocol/test/rebuild-batch.test.ts",
  "packages/protocol/test/streams.test.ts",
  "packages/raft/test/seeded.test.ts",
  "packages/replication/src/harness.test.ts",
  "packages/schema-registry/test/schema-registry.test.ts",
  "packages/security/src/login-limiter.test.ts",
  "packages/sim/src/run.test.ts",
  "packages/sim/test/write-latency.test.ts",
  "packages/sql/src/cdc/table-state.test.ts",
  "packages/sql/src/language/parse.test.ts",
  "packages/sql/src/pull/pull-queries.test.ts",
  "packages/sql/src/pull/pull.test.ts",
  "packages/sql/src/topology/topology.test.ts",
  "packages/sql/src/transient/transient.test.ts",
  "packages/sql/src/views/views.test.ts",
  "packages/sql/test/backlogs.test.ts",
  "packages/sql/test/chained-queries.test.ts",
  "packages/sql/test/change-table-repairs.test.ts",
  "packages/sql/test/corrected-clock.test.ts",
  "packages/sql/test/dead-letters.test.ts",
  "packages/sql/test/incomplete-results.test.ts",
  "packages/sql/test/key-model.test.ts",
  "packages/sql/test/large-joins.test.ts",
  "packages/sql/test/notices.test.ts",
  "packages/sql/test/numbers.test.ts",
  "packages/sql/test/permissions.test.ts",
  "packages/sql/test/preview.test.ts",
  "packages/sql/test/query-defaults.test.ts",
  "packages/sql/test/rebuild-generated.test.ts",
  "packages/sql/test/rebuild-moved-keys.test.ts",
  "packages/sql/test/rebuild-safety.test.ts",
  "packages/sql/test/rebuild.test.ts",
  "packages/sql/test/service.test.ts",
  "packages/sql/test/stale-results.test.ts",
  "packages/sql/test/table-rows.test.ts",
  "packages/sql/test/window-retention.test.ts",
  "packages/storage/src/log/memory/memory-log.test.ts",
  "packages/storage/src/sqlite/compaction.test.ts",
  "packages/storage/src/sqlite/consistent-cut.test.ts",
  "packages/storage/src/sqlite/contract.test.ts",
  "packages/storage/src/sqlite/damage/damage.test.ts",
  "packages/storage/src/sqlite/damaged-file.test.ts",
  "packages/storage/src/sqlite/disk/foreign-locks.test.ts",
  "packages/storage/src/sqlite/files.test.ts",
  "packages/storage/src/sqlite/files/space-reclaimer.test.ts",
  "packages/storage/src/sqlite/key-index/key-index.test.ts",
  "packages/storage/src/sqlite/large-commits.test.ts",
  "packages/storage/src/sqlite/packed-state.test.ts",
  "packages/storage/src/sqlite/reading/read-batches.test.ts",
  "packages/storage/src/sqlite/recovery.test.ts",
  "packages/storage/src/sqlite/recovery/inspect-directory.test.ts",
  "packages/storage/src/sqlite/recovery/interrupted-commit.test.ts",
  "packages/storage/src/sqlite/recovery/open-directory.test.ts",
  "packages/storage/src/sqlite/salvage/plan-salvage.test.ts",
  "packages/storage/src/sqlite/salvage/salvage-files.test.ts",
  "packages/storage/src/sqlite/salvage/salvage.test.ts",
  "packages/storage/src/sqlite/staging/crash-steps.test.ts",
  "packages/storage/src/sqlite/staging/staging.test.ts",
  "packages/storage/src/sqlite/stored-formats.test.ts",
  "packages/storage/src/sqlite/stored-history.test.ts",
  "packages/storage/src/sqlite/transfer/light-load-memory.test.ts",
  "packages/storage/src/sqlite/transfer/shared-garbage.test.ts",
  "packages/storage/src/sqlite/transfer/slab-reuse.test.ts",
  "packages/storage/src/sqlite/transient-errors.test.ts",
  "packages/storage/src/sqlite/writing/op-writer.test.ts",
  "packages/storage/src/sqlite/written-bytes.test.ts",
  "packages/streams/src/deployment/key-placement.test.ts",
  "packages/streams/src/dsl/batch-model.test.ts",
  "packages/streams/src/watermarks/generated.test.ts",
  "packages/streams/src/watermarks/replay.test.ts",
];

export function findTestFiles(): string[] {
  const exclude = (path: string) => ["node_modules", "dist"].includes(basename(path));
  const paths = globSync("{apps,e2e,packages}/**/*.{test,spec}.*", { cwd: ROOT, exclude });
  return paths.map((path) => path.replaceAll("\\", "/")).toSorted();
}

export function suiteOf(path: string): SuiteName {
  if (STATIC_CHECK_FILES.includes(path)) return "check";
  if (path.endsWith(".spec.ts")) return "browser";
  return path.startsWith("e2e/tests/") ? "processes" : "unit";
}

export function tierOf(path: string): Tier {
  if (path.includes(".long.")) return "long";
  const isQuick = suiteOf(path) === "unit" ? !SLOW_UNIT_FILES.includes(path) : MAIN_JOB_FILES.includes(path);
  return isQuick ? "quick" : "full";
}

/** The names that select a file: its suite, its folder in `e2e/tests` or its package, and its own name. */
export function subjectsOf(path: string): string[] {
  const folder = path.replace(/^(?:e2e\/tests|e2e|apps|packages)\//, "").split("/")[0]!;
  return [suiteOf(path), folder, basename(path).split(".")[0]!];
}
