/** Which tier and suite run each test file. The choice depends only on the file's path. */
import { globSync } from "node:fs";
import { basename } from "node:path";
import { ROOT } from "../run-command.ts";

/** `pnpm test` runs `quick`, and `pnpm test full` runs `quick` and `full`. */
export const TIERS = ["quick", "full", "long"] as const;
export type Tier = (typeof TIERS)[number];

/** On two slow cores. The budget of `full` includes `quick`. */
export const BUDGET_MINUTES: Readonly<Record<Tier, number>> = { quick: 3, full: 35, long: 120 };

export type SuiteName = "check" | "unit" | "sim" | "processes" | "browser";

/** The curl tour, a Kafka client, and a browser that kills a broker. */
export const MAIN_JOB_FILES: readonly string[] = [
  "e2e/tests/console/kill-leader.spec.ts",
  "e2e/tests/http/curl-tour.test.ts",
  "e2e/tests/package/ephemeral.test.ts",
];

/** They analyse the whole repository, so `pnpm check` runs them. */
export const STATIC_CHECK_FILES: readonly string[] = ["packages/chosen-names.test.ts"];

/** Most unit tests in these folders start a whole broker or server, use real files or a database, or render a page. */
export const SLOW_UNIT_FOLDERS: readonly string[] = [
  "apps/console/src/features/",
  "packages/broker/test/",
  "packages/connect/test/",
  "packages/connectors/",
  "packages/http-api/src/routes/",
  "packages/http-api/test/",
  "packages/operations/test/",
  "packages/queues/",
  "packages/schema-registry/test/",
  "packages/sql/test/",
  "packages/storage/src/sqlite/",
];

/** Other unit test files that need seconds for their work: many seeds, threads or a compiler. */
export const SLOW_UNIT_FILES: readonly string[] = [
  "apps/cli/src/commands/large-transfers.test.ts",
  "apps/cli/src/commands/produce/every-reader.test.ts",
  "apps/server/src/backup/backup.test.ts",
  "apps/server/src/backup/check-complete.test.ts",
  "apps/server/src/data-directory/node-directory.test.ts",
  "apps/server/src/init/apply-sql.test.ts",
  "apps/server/src/node/peer-releases.test.ts",
  "apps/server/src/node/security/user-removal.test.ts",
  "apps/server/src/quorum/restore.test.ts",
  "apps/server/src/quorum/steps.test.ts",
  "apps/server/src/secure/own-certificate.test.ts",
  "apps/server/src/services/service-port.test.ts",
  "apps/vitrine/src/build-for-pages.test.ts",
  "apps/vitrine/src/image-files.test.ts",
  "apps/vitrine/src/test-controls.test.ts",
  "e2e/faults/queue-defaults/simulated.test.ts",
  "e2e/tools/timelines/timelines.test.ts",
  "packages/broker/src/embedded-engine/echoes.test.ts",
  "packages/coordinators/test/group/model.test.ts",
  "packages/coordinators/test/share-partition/model.test.ts",
  "packages/formats/src/json-schema/readable.test.ts",
  "packages/formats/src/protobuf/readable.test.ts",
  "packages/http-api/src/groups/member-session.test.ts",
  "packages/http-api/src/reading/subscriptions/group-subscription.test.ts",
  "packages/http-api/src/reading/subscriptions/session-access.test.ts",
  "packages/live-client/src/stores/shared-interleavings.test.ts",
  "packages/metadata/src/model.test.ts",
  "packages/monitoring/src/cluster-problems/dormant-groups.test.ts",
  "packages/monitoring/src/cluster-problems/obstacles.test.ts",
  "packages/monitoring/src/cluster-problems/slow-consumers.test.ts",
  "packages/operations/src/lab/cluster-lab.test.ts",
  "packages/operations/src/move/move-model.test.ts",
  "packages/operations/src/search/topic-search.test.ts",
  "packages/protocol/test/fuzz.test.ts",
  "packages/protocol/test/rebuild-batch.test.ts",
  "packages/protocol/test/streams.test.ts",
  "packages/raft/test/seeded.test.ts",
  "packages/replication/src/harness.test.ts",
  "packages/security/src/login-limiter.test.ts",
  "packages/sim/src/run.test.ts",
  "packages/sim/test/write-latency.test.ts",
  "packages/sql/src/cdc/table-state.test.ts",
  "packages/sql/src/language/parse.test.ts",
  "packages/sql/src/pull/pull-queries.test.ts",
  "packages/sql/src/pull/pull.test.ts",
  "packages/sql/src/server/statements.test.ts",
  "packages/sql/src/topology/topology.test.ts",
  "packages/sql/src/transient/transient.test.ts",
  "packages/sql/src/views/views.test.ts",
  "packages/storage/src/log/memory/memory-log.test.ts",
  "packages/streams/src/deployment/key-placement.test.ts",
  "packages/streams/src/dsl/batch-model.test.ts",
  "packages/streams/src/runtime/kafka-streams.test.ts",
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

export function isInSlowFolder(path: string): boolean {
  return SLOW_UNIT_FOLDERS.some((folder) => path.startsWith(folder));
}

export function tierOf(path: string): Tier {
  if (path.includes(".long.")) return "long";
  if (suiteOf(path) !== "unit") return MAIN_JOB_FILES.includes(path) ? "quick" : "full";
  return SLOW_UNIT_FILES.includes(path) || isInSlowFolder(path) ? "full" : "quick";
}

/** The names that select a file: its suite, its folder in `e2e/tests` or its package, and its own name. */
export function subjectsOf(path: string): string[] {
  const folder = path.replace(/^(?:e2e\/tests|e2e|apps|packages)\//, "").split("/")[0]!;
  return [suiteOf(path), folder, basename(path).split(".")[0]!];
}
