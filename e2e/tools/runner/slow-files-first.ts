import { basename } from "node:path";
import { BaseSequencer, type TestSpecification } from "vitest/node";

/** From the top of `pnpm test long --times`. The order alternates files that compute with files that wait. */
const SLOW_FILES = [
  "connect-outages",
  "package",
  "streams-recovery",
  "streams-failures",
  "librdkafka-suite",
  "attach",
  "lab",
  "damaged-files",
  "sql-failures",
  "client-contract",
  "compare-sql-history",
  "queue-failures",
  "exactly-once",
];

/** In a fresh clone vitest sorts by file size, so a short file with long tests would run last, and alone. */
export class SlowFilesFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    return (await super.sort(files)).toSorted((a, b) => rankOf(a) - rankOf(b));
  }
}

function rankOf({ moduleId }: TestSpecification): number {
  const index = SLOW_FILES.indexOf(basename(moduleId, ".long.test.ts"));
  return index === -1 ? SLOW_FILES.length : index;
}
