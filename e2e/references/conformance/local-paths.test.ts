import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { expect, test } from "vitest";
import { ROOT } from "../../tools/run-command.ts";
import { withoutLocalPaths } from "./local-paths.ts";
import { recordedResults } from "./records.ts";

test("local directories in the runner's output are replaced by their names", () => {
  const work = join(tmpdir(), "conformance-a1B2c3");
  const output = `system("${work}/bin/kafka-acls.sh") at ${resolve(ROOT)}/e2e/a.ts, ${tmpdir()}/b`;
  expect(withoutLocalPaths(output, work)).toBe(
    'system("$KAFKA_PATH/bin/kafka-acls.sh") at $REPOSITORY/e2e/a.ts, $TMPDIR/b',
  );
});

test.each(["vitrine", "kafka"] as const)("the stored results of %s contain no absolute path", (target) => {
  const messages = recordedResults(target).map(({ said }) => said);
  expect(messages).not.toEqual([]);
  expect(messages.filter((message) => /(?:^|[\s"'(=])\/[\w.-]+\//.test(message))).toEqual([]);
});
