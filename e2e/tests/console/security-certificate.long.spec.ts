/** A client certificate authenticates on a Kafka listener, never in the console, which manages that user. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "@playwright/test";
import { createAuthority, issueCertificate } from "@vitrine/security/certificates/issue";
import { Kafka, logLevel } from "kafkajs";
import { test } from "../../fixtures/browser/secure-console.ts";
import { createTopic } from "../../fixtures/cluster/topics.ts";
import { freePorts } from "../../fixtures/system/free-ports.ts";

const authority = await createAuthority("clients");
let dir = "";
let mutualPort = 0;
test.afterAll(() => rmSync(dir, { recursive: true, force: true }));

test.use({
  // oxlint-disable-next-line no-empty-pattern -- Playwright reads a fixture's dependencies from this pattern.
  async clusterOptions({}, use) {
    dir = mkdtempSync(join(tmpdir(), "vitrine-client-ca-"));
    writeFileSync(join(dir, "ca.pem"), authority.certificate);
    const ports = await freePorts(2);
    mutualPort = ports[1]!;
    const env = {
      VITRINE_SET_LISTENERS: `CLIENT://127.0.0.1:${ports[0]},MUTUAL://127.0.0.1:${mutualPort}`,
      VITRINE_SET_LISTENER_SECURITY_PROTOCOL_MAP: "CLIENT:SASL_SSL,MUTUAL:SSL",
      VITRINE_SET_LISTENER_NAME_MUTUAL_SSL_CLIENT_AUTH: "required",
      VITRINE_SET_LISTENER_NAME_MUTUAL_SSL_TRUSTSTORE_LOCATION: join(dir, "ca.pem"),
      VITRINE_SET_SSL_PRINCIPAL_MAPPING_RULES: "RULE:^CN=(.*)$/$1/L",
    };
    await use({ secure: true, args: ["--brokers", "1"], env });
  },
});

test("a certificate's user gets the role that the console gives it, until it is disabled there", async ({ ui }) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "readings", { replication: 1 });
  const { key, certificate: cert } = await issueCertificate(authority, { commonName: "Sensor", hosts: [] });
  const ssl = { key, cert, ca: readFileSync(cluster.security.ca_file) };
  const kafka = new Kafka({
    brokers: [`127.0.0.1:${mutualPort}`],
    ssl,
    retry: { retries: 0 },
    logLevel: logLevel.NOTHING,
  });
  const visibleTopics = async () => {
    const admin = kafka.admin();
    const topics = admin.connect().then(() => admin.listTopics());
    return topics.catch(() => "rejected").finally(() => admin.disconnect());
  };
  expect(await visibleTopics()).toEqual([]);

  await ui.signIn(cluster.security, "/security?q=sensor");
  await page.getByTestId("create-user").click();
  await page.getByTestId("user-name").fill("sensor");
  await page.getByText("SSO or client certificate").click();
  await page.getByTestId("user-confirm").click();
  await expect(page.getByTestId("user-row-sensor")).toContainText("No password");
  await expect.poll(visibleTopics).toContain("readings");

  await page.getByTestId("user-action-status").click();
  await page.getByTestId("user-confirm").click();
  await expect(page.getByTestId("user-row-sensor")).toContainText("disabled");
  await expect.poll(visibleTopics).toBe("rejected");
});
