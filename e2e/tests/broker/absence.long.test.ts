import { cpSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { startCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { createTopic, describeTopic } from "../../fixtures/cluster/topics.ts";
import { CompactedTopic, EAGER_CLEANER, EAGER_TOPIC } from "../../fixtures/workloads/compacted-topic.ts";

test("after a long absence, a leader has no deleted key, aborted record or unended transaction (PG1 F22 PB40)", async () => {
  // Compaction keeps the last batch and marker of a producer until it expires.
  const expiry = { VITRINE_SET_PRODUCER_ID_EXPIRATION_MS: "1", VITRINE_SET_LOG_RETENTION_CHECK_INTERVAL_MS: "100" };
  await using cluster = await startCluster({ env: { ...EAGER_CLEANER, ...expiry } });
  await createTopic(cluster, "state", { assignments: { 0: [3, 1, 2] }, config: EAGER_TOPIC });
  await using topic = new CompactedTopic("state", cluster, cluster.bootstrapServers);
  await topic.write("deleted", "old");
  const aborted = await topic.begin("continues", "aborted", "old");
  const replaced = await topic.begin("leaves", "replaced", "old");

  await cluster.control("/brokers/3/stop");
  const [directory, older] = [join(cluster.dataDir, "broker-3"), join(cluster.dataDir, "older")];
  cpSync(directory, older, { recursive: true });
  await topic.write("deleted", null);
  await aborted.abort();
  // A replica without the abort marker takes this commit for both transactions.
  await (await topic.begin("continues", "committed", "new")).commit();
  await replaced.commit();
  await topic.write("replaced", "new");
  await topic.age();
  const problems = async () =>
    (await cluster.json<{ problems: { title: string }[] }>("/cluster/problems")).problems.map(({ title }) => title);
  await expect.poll(problems).toContain("Broker 3 holds back compaction");

  await cluster.control("/brokers/3/restart");
  const leads = async () => {
    await cluster.json("/elections", { method: "POST" });
    return (await describeTopic(cluster, "state")).partitions[0]!.leader === 3;
  };
  await waitFor(leads, { what: "broker 3 to lead" });
  const expected = ["committed=new", "replaced=new"];
  await expect.poll(() => topic.records()).toEqual(expected);
  await expect.poll(problems).not.toContain("compaction-held");

  // Now the others purge, and the broker returns with the directory from before its absence.
  await topic.age();
  await cluster.control("/brokers/3/stop");
  rmSync(directory, { recursive: true });
  renameSync(older, directory);
  await cluster.control("/brokers/3/restart");
  await waitFor(leads, { what: "broker 3 to lead again" });
  await expect.poll(() => topic.records()).toEqual(expected);
});
