/** Apache Kafka and Vitrine with one configuration: raw SASL exchanges, the Java client and certificate reload. */
import { execFileSync, spawn } from "node:child_process";
import { generateKeyPairSync, sign } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TLSSocket } from "node:tls";
import { nodeAuthorization, saltPassword } from "@vitrine/security/authentication";
import { createAuthority, issueCertificate } from "@vitrine/security/certificates/issue";
import { parseProperties } from "@vitrine/core";
import * as protocol from "@vitrine/protocol";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import {
  bearer,
  CLIENT_NONCE,
  SaslPeer,
  scramFinal,
  scramFirst,
} from "../../../packages/broker/test/listener/sasl-peer.ts";
import { javaProgram } from "../../references/clients/available.ts";
import { waitFor } from "../../fixtures/cluster/cluster.ts";
import { freePorts } from "../../fixtures/system/free-ports.ts";
import { SHORT_LIVED_JVM_FLAGS } from "../../fixtures/kafka/kafka-jars.ts";
import { startKafka } from "../../fixtures/kafka/kafka-peer.ts";
import { secureListener } from "../../fixtures/kafka/kafka-security.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";
import { vitrineEntry } from "../../fixtures/cluster/vitrine-entry.ts";
import { runCommand } from "../../tools/run-command.ts";

const CLUSTER_SECRET = "the secret of this cluster";
const { ApiKey } = protocol;
const SECURITY = "org.apache.kafka.common.security";
const SCRAM = "SCRAM-SHA-256";
const keys = generateKeyPairSync("rsa", { modulusLength: 2_048 });

function jwt(claims: object = {}, key = keys.privateKey): string {
  const now = Math.floor(Date.now() / 1_000);
  const payload = { sub: "carol", iss: "idp", aud: "kafka", iat: now - 600, exp: now + 3_600, ...claims };
  const signed = [{ alg: "RS256", kid: "k" }, payload]
    .map((part) => Buffer.from(JSON.stringify(part)).toString("base64url"))
    .join(".");
  return `${signed}.${sign("sha256", Buffer.from(signed), key).toString("base64url")}`;
}

/** One request. `challenge` is the server's previous token. Returns null if the connection closes instead. */
type Step = (
  peer: SaslPeer,
  challenge: string,
) => Promise<{ errorCode: number; text?: string; sessionLifetimeMs?: number } | null>;
type Message = string | ((challenge: string) => string);

const textOf = (message: Message, challenge: string) => (typeof message === "string" ? message : message(challenge));
const versions =
  (version = 0): Step =>
  (peer) =>
    peer.request(
      ApiKey.ApiVersions,
      version,
      protocol.newApiVersionsRequest({ clientSoftwareName: "a", clientSoftwareVersion: "1" }),
    );
const shake =
  (mechanism: string, version = 1): Step =>
  (peer) =>
    peer.handshake(mechanism, version);
const send =
  (message: Message, version = 2): Step =>
  (peer, challenge) =>
    peer.authenticate(textOf(message, challenge), version);
const bare =
  (message: Message): Step =>
  async (peer, challenge) => {
    const text = await peer.bare(textOf(message, challenge));
    return text === null ? null : { errorCode: 0, text };
  };
const describeCluster: Step = (peer) => peer.request(ApiKey.DescribeCluster, 0, protocol.newDescribeClusterRequest());
const proof = (user: string, password: string, nonce?: (sent: string) => string) => (challenge: string) =>
  challenge && scramFinal(SCRAM, user, password, challenge, nonce);
const plain = (message = "\0bob\0bobs") => [shake("PLAIN"), send(message)];
const oauth = (message: Message) => [shake("OAUTHBEARER"), send(message)];
const scram = (final: Message, user = "alice") => [shake(SCRAM), send(scramFirst(user)), send(final)];
const invalidToken = (claims: object, key?: typeof keys.privateKey) => [
  ...oauth(() => bearer(jwt(claims, key))),
  send("\u0001"),
];
const valid = () => bearer(jwt());

/** Each is followed by DescribeCluster, which shows whether the connection is open and authenticated. */
const SAME: Record<string, readonly Step[]> = {
  "no SASL": [],
  "ApiVersions only": [versions(3)],
  "ApiVersions twice": [versions(), versions()],
  "authenticate first": [send("\0bob\0bobs")],
  "a disabled mechanism": [shake("GSSAPI")],
  "a lower-case mechanism": [shake("plain", 0)],
  "handshake twice": [shake("PLAIN"), shake("PLAIN")],
  "ApiVersions after the handshake": [shake("PLAIN"), versions()],
  "PLAIN in every order of versions": [versions(3), shake("PLAIN"), send("bob\0bob\0bobs", 0), versions()],
  "PLAIN v1": [shake("PLAIN"), send("\0bob\0bobs", 1)],
  "PLAIN, wrong password": plain("\0bob\0wrong"),
  "PLAIN, unknown user": plain("\0mallory\0bobs"),
  "PLAIN, another identity": plain("eve\0bob\0bobs"),
  "PLAIN, four parts": plain("\0bob\0bobs\0"),
  "PLAIN, empty": plain(""),
  "SASL after the end": [...plain(), send("\0bob\0bobs"), shake("PLAIN")],
  "bare PLAIN": [shake("PLAIN", 0), bare("\0bob\0bobs")],
  "bare PLAIN, wrong password": [shake("PLAIN", 0), bare("\0bob\0wrong")],
  "bare SCRAM": [shake(SCRAM, 0), bare(scramFirst("alice")), bare(proof("alice", "alices"))],
  "a header after handshake v0": [shake("PLAIN", 0), send("\0bob\0bobs")],
  SCRAM: scram(proof("alice", "alices")),
  "SCRAM, wrong password": scram(proof("alice", "wrong")),
  "SCRAM, foreign nonce": scram(proof("alice", "alices", () => "foo")),
  "SCRAM, first message twice": scram(scramFirst("alice")),
  "SCRAM, malformed": [shake(SCRAM), send("n,,n=alice")],
  "SCRAM, channel binding": [shake(SCRAM), send("y,,n=alice,r=x")],
  "SCRAM, another identity": [shake(SCRAM), send("n,a=bob,n=alice,r=x")],
  "SCRAM, delegation token": [shake(SCRAM), send("n,,n=alice,r=x,tokenauth=true")],
  OAUTHBEARER: oauth(valid),
  "OAUTHBEARER, identity and extension": oauth(() => `n,a=carol,\u0001auth=Bearer ${jwt()}\u0001x=y\u0001\u0001`),
  "OAUTHBEARER, another identity": oauth(() => valid().replace("n,,", "n,a=eve,")),
  "OAUTHBEARER, no last separator (KAFKA-7182)": oauth(() => valid().slice(0, -1)),
  "OAUTHBEARER, not a JWT": [...oauth(bearer("x")), send("\u0001")],
  "OAUTHBEARER, wrong audience": invalidToken({ aud: "other" }),
  "OAUTHBEARER, wrong issuer": invalidToken({ iss: "other" }),
  "OAUTHBEARER, expired": invalidToken({ exp: 1_000 }),
  "OAUTHBEARER, no subject": invalidToken({ sub: undefined }),
  "OAUTHBEARER, wrong key": invalidToken({}, generateKeyPairSync("rsa", { modulusLength: 2_048 }).privateKey),
  "expired within the clock skew (KAFKA-13848)": oauth(() => bearer(jwt({ exp: Math.floor(Date.now() / 1_000) - 2 }))),
  "re-authentication": [...oauth(valid), ...oauth(valid)],
  "re-authentication as another user": [...oauth(valid), ...oauth(() => bearer(jwt({ sub: "eve" })))],
};

/** The deliberate differences, with Vitrine's result. */
const DIFFERENT: Record<string, readonly [readonly Step[], string]> = {
  "SA2 a disabled mechanism in re-authentication": [[...oauth(valid), shake("GSSAPI")], "0 0+lifetime 33 closed"],
  "SA5 another scheme than Bearer": [oauth(() => valid().replace("Bearer", "Basic")), "0 58 closed"],
  "SA3 another request during the exchange": [[shake("PLAIN")], "0 closed"],
  "SA9 ANONYMOUS": [oauth(() => bearer(jwt({ sub: "ANONYMOUS" }))), "0 58 closed"],
  "SA12 another mechanism": [[...oauth(valid), ...plain()], "0 0+lifetime 0 58 closed"],
  "SA22 an unknown SCRAM user": [scram(proof("mallory", "x"), "mallory"), "0 0 58 closed"],
  "SA23 the old librdkafka nonce": [scram(proof("alice", "alices", (sent) => CLIENT_NONCE + sent)), "0 0 0 0"],
  "SA40 PLAIN with a SCRAM user": [plain("\0alice\0alices"), "0 0 0"],
};

async function play(port: number, steps: readonly Step[]): Promise<string> {
  const peer = new SaslPeer(port);
  const results: string[] = [];
  let challenge = "";
  for (const step of [...steps, describeCluster]) {
    const response = await step(peer, challenge);
    results.push(
      response === null ? "closed" : `${response.errorCode}${response.sessionLifetimeMs ? "+lifetime" : ""}`,
    );
    if (response === null) break;
    challenge = response.text ?? "";
    if (challenge.startsWith("{")) results.push(challenge);
  }
  peer.socket.destroy();
  return results.join(" ");
}

describeWith(javaProgram("SecureProducers.java"), "TLS and SASL, compared with Apache Kafka", ({ classPath }) => {
  const dir = mkdtempSync(join(tmpdir(), "vitrine-sasl-"));
  const file = (name: string) => join(dir, name);
  const ports = { plaintext: 0, raw: 0, renew: 0, mutual: 0, http: 0 };
  let kafkaResults: Awaited<ReturnType<typeof playAll>>;
  let stopVitrine = async () => {};
  let log = "";

  async function playAll() {
    const salted = await saltPassword("alices", 1);
    const request = protocol.newAlterUserScramCredentialsRequest({ upsertions: [{ name: "alice", ...salted }] });
    const call = () => new SaslPeer(ports.plaintext).request(ApiKey.AlterUserScramCredentials, 0, request);
    await waitFor(async () => (await call())?.results[0]?.errorCode === 0, {
      what: () => `a user; ${log}`,
      timeoutMs: 60_000,
    });
    await waitFor(async () => (await play(ports.raw, SAME["SCRAM"]!)) === "0 0 0 0", { what: "the user to log in" });
    const results = { same: new Map<string, string>(), different: new Map<string, string>() };
    for (const [name, steps] of Object.entries(SAME)) results.same.set(name, await play(ports.raw, steps));
    for (const [name, [steps]] of Object.entries(DIFFERENT)) results.different.set(name, await play(ports.raw, steps));
    return results;
  }

  beforeAll(async () => {
    [ports.raw, ports.renew, ports.mutual, ports.http] = (await freePorts(4)) as [number, number, number, number];
    const authority = await createAuthority("clients");
    const client = await issueCertificate(authority, { commonName: "Dave", hosts: [] });
    writeFileSync(file("ca.pem"), authority.certificate);
    writeFileSync(file("client.pem"), client.key + client.certificate);
    writeFileSync(
      file("jwks.json"),
      JSON.stringify({ keys: [{ ...keys.publicKey.export({ format: "jwk" }), kid: "k" }] }),
    );
    writeFileSync(file("token"), jwt());
    const trustStore = ["-keystore", file("trust.p12"), "-storepass", "trusted", "-file", file("ca.pem")];
    execFileSync("keytool", ["-importcert", "-noprompt", ...trustStore], { stdio: "ignore" });
    const urls = `file://${file("jwks.json")},file://${file("token")}`;
    vi.stubEnv("JAVA_TOOL_OPTIONS", `-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=${urls}`);
    const mechanismsOf = (prefix: string) => ({
      [`${prefix}.plain.sasl.jaas.config`]: `${SECURITY}.plain.PlainLoginModule required user_bob="bobs";`,
      [`${prefix}.scram-sha-256.sasl.jaas.config`]: `${SECURITY}.scram.ScramLoginModule required;`,
      [`${prefix}.oauthbearer.sasl.jaas.config`]: `${SECURITY}.oauthbearer.OAuthBearerLoginModule required;`,
      [`${prefix}.oauthbearer.sasl.server.callback.handler.class`]: `${SECURITY}.oauthbearer.OAuthBearerValidatorCallbackHandler`,
    });
    const secured = `RAW://127.0.0.1:${ports.raw},RENEW://127.0.0.1:${ports.renew},MUTUAL://127.0.0.1:${ports.mutual}`;
    await using kafka = await startKafka(classPath, {
      brokers: 1,
      heap: "256m",
      settings: {
        ...secureListener(dir).settings,
        ...mechanismsOf("listener.name.raw"),
        ...mechanismsOf("listener.name.renew"),
        "listener.security.protocol.map":
          "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,RAW:SASL_PLAINTEXT,RENEW:SASL_SSL,MUTUAL:SSL",
        "sasl.enabled.mechanisms": `PLAIN,${SCRAM},OAUTHBEARER`,
        "sasl.oauthbearer.jwks.endpoint.url": `file://${file("jwks.json")}`,
        "sasl.oauthbearer.expected.issuer": "idp",
        "sasl.oauthbearer.expected.audience": "kafka",
        "connection.failed.authentication.delay.ms": "1",
        "listener.name.renew.connections.max.reauth.ms": "2000",
        "listener.name.mutual.ssl.client.auth": "required",
        "ssl.principal.mapping.rules": "RULE:^CN=(.*)$/$1/L",
        "ssl.truststore.location": file("trust.p12"),
        "ssl.truststore.password": "trusted",
      },
      settingsOf: (_id, { client: port, controller }) => ({
        listeners: `PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${controller},${secured}`,
        "advertised.listeners": `PLAINTEXT://127.0.0.1:${port},${secured}`,
      }),
    });
    ports.plaintext = kafka.brokers[0]!.port;
    kafkaResults = await playAll();
    const config = parseProperties(readFileSync(join(kafka.dataDir, "broker-1.properties"), "utf8"));
    await kafka.stop();

    writeFileSync(file("secret"), CLUSTER_SECRET);
    const own = { "cluster.id": "c", "vitrine.cluster.secret.file": file("secret"), "log.dirs": file("data") };
    const listeners = `${config.get("listeners")},HTTP://127.0.0.1:${ports.http}`;
    writeFileSync(file("broker.json"), JSON.stringify({ ...Object.fromEntries(config), ...own, listeners }));
    const child = spawn(process.execPath, [await vitrineEntry(), "broker", "--config", file("broker.json")]);
    for (const stream of [child.stdout, child.stderr]) stream.on("data", (chunk: Buffer) => (log += chunk.toString()));
    const exited = once(child, "exit");
    stopVitrine = async () => {
      child.kill("SIGTERM");
      await exited;
    };
  });

  afterAll(async () => {
    vi.unstubAllEnvs();
    await stopVitrine();
    rmSync(dir, { recursive: true, force: true });
  });

  test("SA1 to SA26 exchanges get the same error codes and closes", async () => {
    const { same, different } = await playAll();
    expect(same).toEqual(kafkaResults.same);
    expect(same.get("re-authentication")).toBe("0 0+lifetime 0 0+lifetime 0");
    for (const [name, [, result]] of Object.entries(DIFFERENT)) {
      expect(different.get(name), name).toBe(result);
      expect(kafkaResults.different.get(name), name).not.toBe(result);
    }
    expect(log).not.toMatch(/unknown setting|bobs|alices|eyJ/);
  });

  test("the Java client uses mutual TLS, and re-authenticates with SCRAM and OAUTHBEARER", async () => {
    const common = `ssl.truststore.type=PEM\nssl.truststore.location=${file("brokers.pem")}\n`;
    const mutual = `${common}bootstrap.servers=127.0.0.1:${ports.mutual}\nsecurity.protocol=SSL\n`;
    const sasl = `${common}bootstrap.servers=127.0.0.1:${ports.renew}\nsecurity.protocol=SASL_SSL\n`;
    const password = (text: string) =>
      `${sasl}sasl.mechanism=${SCRAM}\nsasl.jaas.config=${SECURITY}.scram.ScramLoginModule required username=alice password=${text};`;
    const clients = [
      `${mutual}ssl.keystore.type=PEM\nssl.keystore.location=${file("client.pem")}`,
      mutual,
      password("alices"),
      password("wrong"),
      `${sasl}sasl.mechanism=OAUTHBEARER\nsasl.jaas.config=${SECURITY}.oauthbearer.OAuthBearerLoginModule required;\n` +
        `sasl.login.callback.handler.class=${SECURITY}.oauthbearer.OAuthBearerLoginCallbackHandler\n` +
        `sasl.oauthbearer.token.endpoint.url=file://${file("token")}`,
    ];
    const args = [...SHORT_LIVED_JVM_FLAGS, "-cp", classPath, "SecureProducers", ...clients];
    const { output } = await runCommand("java", args, { timeoutMs: 120_000 });
    const worked = "failed re-authentications: 0";
    expect(
      [...output.matchAll(/^= (.*)$/gm)].map(([, line]) => line),
      output.slice(-3_000),
    ).toEqual([worked, "SslAuthenticationException", worked, "SaslAuthenticationException", worked]);
  });

  test("a dynamic key store and a rewritten file take effect, and show in the metric", async () => {
    const own = readFileSync(file("client.pem"));
    const authority = await createAuthority("brokers");
    const renew = async (commonName: string, validDays: number) => {
      const { key, certificate } = await issueCertificate(authority, { commonName, hosts: ["127.0.0.1"], validDays });
      writeFileSync(file("renewed.pem"), key + certificate);
    };
    const presented = (commonName: string) =>
      waitFor(
        async () => {
          const peer = new SaslPeer(ports.mutual, { key: own, cert: own, ca: authority.certificate });
          const certificate = (await describeCluster(peer, "")) && (peer.socket as TLSSocket).getPeerX509Certificate();
          return certificate?.subject === `CN=${commonName}` ? certificate : undefined;
        },
        { what: () => `the certificate of ${commonName}; ${log}`, everyMs: 100 },
      );
    await renew("dynamic", 30);
    const setStore = async (name: string, resourceName = "1") => {
      const configs = [{ name: "listener.name.mutual.ssl.keystore.location", configOperation: 0, value: file(name) }];
      const request = protocol.newIncrementalAlterConfigsRequest({
        resources: [{ resourceType: 4, resourceName, configs }],
      });
      return new SaslPeer(ports.plaintext).request(ApiKey.IncrementalAlterConfigs, 1, request);
    };
    // INVALID_REQUEST
    expect(await setStore("missing.pem")).toMatchObject({ responses: [{ errorCode: 42 }] });
    expect(await setStore("renewed.pem", "2")).toMatchObject({ responses: [{ errorCode: 42 }] });
    expect(await setStore("renewed.pem")).toMatchObject({ responses: [{ errorCode: 0 }] });
    await presented("dynamic");
    await renew("rewritten", 60);
    const seconds = (await presented("rewritten")).validToDate.getTime() / 1_000;
    // The broker's clients authenticate, so its HTTP port serves only the cluster's processes.
    const headers = { authorization: nodeAuthorization(CLUSTER_SECRET) };
    const get = async (path: string) => (await fetch(`http://127.0.0.1:${ports.http}${path}`, { headers })).text();
    expect(await get("/metrics")).toContain(
      `vitrine_certificate_expiry_timestamp_seconds{listener="MUTUAL"} ${seconds}`,
    );
    await waitFor(async () => (await get("/v1/live?view=clients")).includes('"User:dave"'), {
      what: "the mapped principal",
    });
  });
});
