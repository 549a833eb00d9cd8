import { VERSION } from "@vitrine/core";
import { ClientConnection } from "@vitrine/kafka-connections";
import { ApiKey, newDescribeClusterRequest } from "@vitrine/protocol";
import { expect, onTestFinished, test } from "vitest";
import { startCluster } from "../../fixtures/cluster/cluster.ts";
import { commandLine } from "../../fixtures/cluster/command-line.ts";

test("a Connect worker of 0.6.0 is reported, and holds back a new connector setting", async () => {
  await using cluster = await startCluster({ args: ["--brokers", "1", "--controllers", "1"] });
  const { run } = await commandLine(() => ({}));
  const validate = async () => {
    const body = JSON.stringify({
      name: "files",
      "connector.class": "FileStreamSource",
      topic: "t",
      file: "a.csv",
      format: "csv",
      "csv.types": "id:text",
    });
    const init = { method: "PUT", headers: { "content-type": "application/json" }, body };
    return (await cluster.fetch("/services/connect/connector-plugins/FileStreamSource/config/validate", init)).text();
  };
  const { hostname: host, port } = new URL(`kafka://${cluster.ready.brokers[0]!.kafka}`);
  const software = { name: "vitrine-connect", version: "0.6.0" };
  const worker = await ClientConnection.open({ host, port: Number(port), software });
  onTestFinished(() => worker.close());
  // So far, it has sent only what precedes authentication.
  expect(await cluster.json("/cluster/releases")).toMatchObject({ level: 1, mixed: false });
  await worker.request(ApiKey.DescribeCluster, 0, newDescribeClusterRequest());

  expect(await validate()).toContain("csv.types cannot be used yet: a connect process runs 0.6.0");
  expect(await validate()).toContain("the current defaults cannot be used yet: a connect process runs 0.6.0");
  const { stdout } = await run(["status", "--data-dir", cluster.dataDir]);
  expect(stdout.replaceAll(/\s+/g, " ")).toContain(
    `Release mixed (vitrine.version 1) 0.6.0: connect 127.0.0.1 ${VERSION}: broker 1, connect 127.0.0.1, ` +
      "controller 101, gateway 127.0.0.1",
  );
  expect(await (await cluster.fetch("/metrics")).text()).toContain(`vitrine_release{release="${VERSION}"} 1`);
  worker.close();
  await expect.poll(validate).toContain('"error_count":0');
});
