/** Vitrine and Apache Kafka, each with one broker, the authorizer, and the users `admin` (a super user) and `alice`. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { saltPassword } from "@vitrine/security/authentication";
import { ClientConnection } from "@vitrine/kafka-connections";
import {
  ApiKey,
  type ApiName,
  newAlterUserScramCredentialsRequest,
  type RequestOf,
  type ResponseOf,
} from "@vitrine/protocol/types";
import { startCluster } from "../../../fixtures/cluster/cluster.ts";
import { freePorts } from "../../../fixtures/system/free-ports.ts";
import { startKafka } from "../../../fixtures/kafka/kafka-peer.ts";

const PASSWORD = "comparison-password";

export type Request<Name extends ApiName> = RequestOf<(typeof ApiKey)[Name]>;
type Response<Name extends ApiName> = ResponseOf<(typeof ApiKey)[Name]>;

/** One user's connection, which is opened again after the broker has closed it. */
export class User {
  readonly #port: number;
  readonly #name: string;
  #connection: ClientConnection | null = null;

  constructor(port: number, name: string) {
    this.#port = port;
    this.#name = name;
  }

  async connection(): Promise<ClientConnection> {
    if (this.#connection?.ended === null) return this.#connection;
    const auth = { user: this.#name, secret: PASSWORD };
    this.#connection = await ClientConnection.open({
      host: "127.0.0.1",
      port: this.#port,
      auth,
      connectTimeoutMs: 60_000,
    });
    return this.#connection;
  }

  async send<Name extends ApiName>(name: Name, version: number, request: Request<Name>): Promise<Response<Name>> {
    return (await this.connection()).request<(typeof ApiKey)[Name]>(ApiKey[name], version, request);
  }
}

export interface Server {
  readonly admin: User;
  readonly alice: User;
  stop(): Promise<void>;
}

function sharedSettings(allowsIfNoAcl: boolean): Record<string, string> {
  return {
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "allow.everyone.if.no.acl.found": String(allowsIfNoAcl),
    "sasl.enabled.mechanisms": "PLAIN",
    "auto.create.topics.enable": "true",
    "num.partitions": "1",
    "offsets.topic.num.partitions": "1",
    "transaction.state.log.num.partitions": "1",
    "group.initial.rebalance.delay.ms": "0",
    // The members that the comparison describes send no heartbeats.
    "group.consumer.max.session.timeout.ms": "1800000",
    "group.consumer.session.timeout.ms": "1800000",
    "group.share.max.session.timeout.ms": "1800000",
    "group.share.session.timeout.ms": "1800000",
  };
}

export async function startKafkaServer(classPath: string, allowsIfNoAcl: boolean): Promise<Server> {
  const [port] = (await freePorts(1)) as [number];
  const login = "org.apache.kafka.common.security.plain.PlainLoginModule required";
  const kafka = await startKafka(classPath, {
    brokers: 1,
    settingsOf: (_id, { client, controller }) => {
      const advertised = `PLAINTEXT://127.0.0.1:${client},USERS://127.0.0.1:${port}`;
      return {
        ...sharedSettings(allowsIfNoAcl),
        "share.coordinator.state.topic.num.partitions": "1",
        "share.coordinator.state.topic.replication.factor": "1",
        "share.coordinator.state.topic.min.isr": "1",
        // Kafka's own connections are anonymous.
        "super.users": "User:admin;User:ANONYMOUS",
        listeners: `${advertised},CONTROLLER://127.0.0.1:${controller}`,
        "advertised.listeners": advertised,
        "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,USERS:SASL_PLAINTEXT",
        "listener.name.users.plain.sasl.jaas.config": `${login} user_admin="${PASSWORD}" user_alice="${PASSWORD}";`,
      };
    },
  });
  return { admin: new User(port, "admin"), alice: new User(port, "alice"), stop: () => kafka.stop() };
}

/** The controller is a separate process, so that its requests are forwarded, as in Kafka. */
export async function startVitrineServer(allowsIfNoAcl: boolean): Promise<Server> {
  const dir = mkdtempSync(join(tmpdir(), "vitrine-admin-"));
  const adminFile = join(dir, "admin.json");
  writeFileSync(adminFile, JSON.stringify({ username: "admin", password: PASSWORD }), { mode: 0o600 });
  const settings = Object.entries({
    ...sharedSettings(allowsIfNoAcl),
    "super.users": "User:admin",
    "listener.security.protocol.map": "CLIENT:SASL_PLAINTEXT,PEER:PLAINTEXT,INTERNAL:PLAINTEXT,HTTP:PLAINTEXT",
    "vitrine.admin.file": adminFile,
  });
  const env = Object.fromEntries(
    settings.map(([name, value]) => [`VITRINE_SET_${name.toUpperCase().replaceAll(".", "_")}`, value]),
  );
  const args = ["--brokers", "1", "--controllers", "1", "--insecure"];
  const cluster = await startCluster({ args, env, readyTimeoutMs: 180_000 });
  const stop = async () => {
    await cluster.stop();
    rmSync(dir, { recursive: true, force: true });
  };
  const port = Number(cluster.bootstrapServers.split(":").at(-1));
  const admin = new User(port, "admin");
  const upsertions = [{ name: "alice", ...(await saltPassword(PASSWORD, 1)) }];
  await admin.send("AlterUserScramCredentials", 0, newAlterUserScramCredentialsRequest({ upsertions }));
  return { admin, alice: new User(port, "alice"), stop };
}
