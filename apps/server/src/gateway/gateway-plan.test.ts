/** Reads a real bundle back as its hosts do. The ports are those of the manual's page about hosts, shifted by 100. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parseProperties } from "@vitrine/core";
import { expect, test, vi } from "vitest";
import { temporaryDirectory } from "../../test/temporary-directory.ts";
import { valueOf } from "../../test/value-of.ts";
import { hostReport } from "../host/host-report.ts";
import type { HostSupervisor } from "../host/host-supervisor.ts";
import { checkRebuildSource, findRecoveryTarget } from "../quorum/recovery-target.ts";
import { chosenPassword } from "../secure/administrator.ts";
import { directoryOf, hostsOf } from "../secure/bundle-plan.ts";
import { parseBundle, writeBundle } from "../secure/bundle.ts";
import { readSecret } from "../secure/secret-file.ts";
import { clientLines, curlCommand, signInLine } from "../secure/secure-summary.ts";
import { readGatewayConfig } from "./gateway-config.ts";
import { planGateway } from "./gateway-plan.ts";

const HOSTS = ["a.test", "b.test", "2001:db8::3", "d.test"];
const ADDRESSES = ["a.test", "b.test", "[2001:db8::3]", "d.test"];
const PASSWORD = 'pä"ss\\word';

test("each host of a bundle has its own identity, and the same voters, secret and administrator", async () => {
  const root = temporaryDirectory({ password: `${PASSWORD}\r\n` });
  const out = join(root, "bundle");
  const adminPasswordFile = join(root, "password");
  const instructions = await writeBundle({
    out,
    host: HOSTS,
    port: "8180",
    allowedHost: ["lb.test"],
    adminPasswordFile,
  });
  expect(instructions).toContain("Clients use ports 9192 (Kafka), 8180 (console), 8181, 8183 and 8188.");
  expect(instructions).toContain("The hosts also use 9292, 8492 and 8192 ");
  const bundle = parseBundle(readFileSync(join(out, "operator/bundle.json"), "utf8"), "bundle.json");
  const voters = HOSTS.slice(0, 3).map((host, at) => ({ nodeId: at + 1, host, port: 9292 }));

  for (const { id, name } of hostsOf(bundle)) {
    const [dir, address] = [join(out, directoryOf(name)), ADDRESSES[id - 1]];
    const launch = valueOf(planGateway({ config: join(dir, "gateway.json") }));
    expect(launch).toMatchObject({
      hostName: HOSTS[id - 1],
      bootstrap: HOSTS.map((host) => ({ host, port: 8492 })),
      start: {
        secret: bundle.secret,
        spec: {
          host: id === 3 ? "::" : "0.0.0.0",
          port: 8180,
          clusterId: bundle.clusterId,
          voters,
          minInsyncReplicas: 2,
        },
        options: { httpAccess: { allowedHosts: [address, "lb.test"] } },
      },
    });
    const { config, nodes, ...target } = findRecoveryTarget(dir);
    expect([nodes, target.voters]).toEqual([[{ id, dir: join(dir, "data") }], [1, 2, 3]]);
    if (id === 4) expect(() => checkRebuildSource(nodes[0]!, config!)).toThrow("node 4 is not a voter");
    else checkRebuildSource(nodes[0]!, config!);

    const node = { spec: { id, kind: "broker" }, pid: 77 };
    const supervisor = { node, services: { ksql: "https://127.0.0.1:8188" }, adminPassword: null };
    expect(hostReport(supervisor as unknown as HostSupervisor, config!, launch, dir)).toMatchObject({
      gateway: `https://${address}:8180`,
      ksql: `https://${address}:8188`,
      controllers: [],
      brokers: [
        { id, pid: 77, kafka: `${address}:9192`, http: `https://${address}:8192`, controller: `${address}:9292` },
      ],
    });
  }

  // Each line of the summary names a file of the client that it starts.
  const security = {
    username: "admin",
    password: PASSWORD,
    ca_file: join(out, "operator/security/ca.pem"),
    client_properties: "",
  };
  const lines = [curlCommand(security), signInLine(security, false), ...clientLines(security, "a.test:9192")].join(
    "\n",
  );
  const fileAfter = (words: string) => readFileSync(new RegExp(`${words} (\\S+)`).exec(lines)![1]!, "utf8");
  expect(fileAfter("curl -K")).toContain(String.raw`user = "admin:pä\"ss\\word"`);
  expect(fileAfter("kcat -F")).toContain(`sasl.username=admin\nsasl.password=${PASSWORD}\n`);
  expect(parseProperties(fileAfter("--command-config")).get("sasl.jaas.config")).toContain(
    String.raw`username="admin" password="pä\"ss\\word";`,
  );
  expect(JSON.parse(fileAfter("the password in"))).toMatchObject({ username: "admin", password: PASSWORD });
  expect(lines).not.toContain(PASSWORD);
});

test("a password file comes before the variable, and a weak password is rejected", () => {
  const root = temporaryDirectory({ good: "from the file\n", short: "1234567" });
  vi.stubEnv("VITRINE_ADMIN_PASSWORD", "from the variable");
  expect([chosenPassword(join(root, "good")), chosenPassword(null)]).toEqual(["from the file", "from the variable"]);
  expect(() => chosenPassword(join(root, "short"))).toThrow("8 to 1000 characters");
  vi.unstubAllEnvs();
});

test("a flag overrides a variable, which overrides the file", () => {
  const root = temporaryDirectory({
    "gateway.json": {
      listeners: "HTTP://127.0.0.2:7001",
      "cluster.id": "of-file",
      "controller.quorum.voters": "4@a:1, 9@[::1]:2",
      "vitrine.http.allowed.hosts": "x.test, y.test",
    },
    secret: `${"s".repeat(43)}\n`,
  });
  const [config, secretFile] = [join(root, "gateway.json"), join(root, "secret")];
  vi.stubEnv("VITRINE_SET_CLUSTER_ID", "of-variable");
  expect(valueOf(readGatewayConfig(config)).options).toMatchObject({ clusterId: "of-variable", port: "7001" });
  vi.unstubAllEnvs();
  const given = { config, secretFile, port: "7002", clusterId: "of-flag", allowedHost: ["z.test"] };
  expect(valueOf(planGateway(given))).toMatchObject({
    url: "http://127.0.0.2:7002",
    bootstrap: undefined,
    start: {
      secret: readSecret(secretFile, false),
      spec: {
        clusterId: "of-flag",
        nodes: [
          { id: 4, host: "a", peerPort: 1 },
          { id: 9, host: "::1", peerPort: 2 },
        ],
      },
      options: { httpAccess: { allowedHosts: ["x.test", "y.test", "z.test"] } },
    },
  });
  for (const [wrong, message] of [
    [{ controllers: "1@a:1,b:2" }, "--controllers must look like"],
    [{ host: "0.0.0.0" }, "add --insecure"],
    [{ secretFile: join(root, "missing") }, "Cannot read the cluster secret"],
  ] as const)
    expect(() => valueOf(planGateway({ ...given, ...wrong }))).toThrow(message);
});
