/** Compiles the suite's Java programs and writes the script that the suite uses to start them. */
import { spawnSync } from "node:child_process";
import { chmodSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { kafkaJars } from "../../fixtures/kafka/kafka-jars.ts";
import { testSources } from "./runner.ts";

/** Without Java, logs the reason; the test that needs these programs then fails. */
export function javaPrograms(folder: string, log: (line: string) => void): void {
  mkdirSync(folder, { recursive: true });
  const jars = kafkaJars();
  if (!jars.ok) {
    log(`without the suite's Java programs: ${jars.reason}`);
    return;
  }
  const source = join(testSources(), "java/TransactionProducerCli.java");
  const built = spawnSync("javac", ["-nowarn", "-cp", jars.classPath, "-d", folder, source], { encoding: "utf8" });
  if (built.status !== 0)
    log(`without the suite's Java programs: javac failed: ${built.error?.message ?? built.stderr}`);
  const script = join(folder, "run-class.sh");
  writeFileSync(script, `#!/bin/sh\nexec java -cp "${folder}:${jars.classPath}" "$@"\n`);
  chmodSync(script, 0o755);
}
