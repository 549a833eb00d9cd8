/**
 * Downloads and compiles what a tier's tests need, before they start: test files that run in parallel would race to
 * fill the same cache directories, and compile within each other's timeouts. The tests report what is still missing.
 */
import { findClients, franzGo, javaProgram } from "../../references/clients/available.ts";
import { IMPLEMENTED_KAFKA_RELEASE, kafkaJars, OLDER_KAFKA_RELEASES } from "../../fixtures/kafka/kafka-jars.ts";
import { findPostgres, findProgram, POSTGRES_VERSIONS, SERVER_PACKAGES } from "../../fixtures/connect/other-servers.ts";
import { MAY_COMPILE } from "../../references/native/node-binding.ts";
import { USER_CACHE } from "./user-cache.ts";
import { buildClassArchive } from "../../fixtures/kafka/kafka-class-archive.ts";

process.env[MAY_COMPILE] = "yes";
console.log(`Preparing the programs that the tests use in ${USER_CACHE}; the first time takes minutes.`);
await findClients();
if (process.argv[2] === "long") {
  franzGo();
  javaProgram("debezium/CaptureChanges.java");
  const kafka = kafkaJars();
  if (kafka.ok) await buildClassArchive(kafka.classPath);
  for (const release of [IMPLEMENTED_KAFKA_RELEASE, ...OLDER_KAFKA_RELEASES]) kafkaJars(release);
  javaProgram("streams/CustomerTotals.java");
  for (const server of SERVER_PACKAGES.keys()) findProgram(server);
  for (const major of POSTGRES_VERSIONS) findPostgres(major);
}
