import { basename } from "node:path";
import { BaseSequencer, type TestSpecification } from "vitest/node";

/**
 * From the top of `pnpm test long --times`. The order alternates files that compute with files that wait. It keeps
 * sql-failures, client-contract and attach apart, because their Apache Kafka clusters starve each other of CPU time.
 */
const SLOW_FILES = [
  "package",
  "platforms",
  "connect-outages",
  "sql-failures",
  "damaged-files",
  "history-advice",
  "hurried-operator",
  "standalone",
  "streams-failures",
  "three-hosts",
  "streams-recovery",
  "client-contract",
  "librdkafka-suite",
  "rolling-upgrade",
  "npm-versions",
  "lab",
  "compare-sql-history",
  "queue-failures",
  "exactly-once",
  "running-services",
  "secure-up",
  "attach",
  "durability",
  "restarts",
  "move",
  "stream-processing",
];

/** In a fresh clone vitest sorts by file size, so a short file with long tests would run last, and alone. */
export class SlowFilesFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    return (await super.sort(files)).toSorted((a, b) => rankOf(a) - rankOf(b));
  }
}

function rankOf({ moduleId }: TestSpecification): number {
  const index = SLOW_FILES.indexOf(basename(moduleId).split(".")[0]!);
  return index === -1 ? SLOW_FILES.length : index;
}
