/** The messages between a service's port and its process. */
import type { KafkaAddress } from "@vitrine/engine-kafka";
import type { AccessOptions } from "@vitrine/http-server";

/** Where the cluster is, and who may call. */
export interface ServiceStart {
  /** As `bootstrap.servers`. */
  readonly bootstrap: readonly KafkaAddress[];
  /** Kafka's own file of client settings, where the cluster asks for them. */
  readonly commandConfig: string | null;
  /** The service must not change the cluster. */
  readonly readOnly?: boolean;
  /** Settings of Kafka Connect's worker; null: its defaults. */
  readonly connectConfig: string | null;
  /** The address of the cluster's own Schema Registry; null: it has none. */
  readonly schemaRegistry: string | null;
  /** For the SQL service. */
  readonly sql?: {
    /** Its properties file. */
    readonly config: string | null;
    readonly stateDir: string;
    /** The service deletes the directory when it stops. */
    readonly isStateTemporary: boolean;
    /** The address of the cluster's own Kafka Connect worker; null if it has none. */
    readonly connect: string | null;
  };
  /** The port that the service has; with the name of the machine it is known by that to others. */
  readonly port: number;
  readonly access: AccessOptions;
  /** The nodes' security settings, with the `gateway` certificate. Absent if nothing is secured. */
  readonly security?: Readonly<Record<string, string>>;
  /** The cluster secret. Present with `security`. */
  readonly secret?: string;
  /** HTTP addresses of the gateway, then of the brokers. Present with `security`. */
  readonly apiUrls?: readonly string[];
}

/** The client of a connection that the parent decrypts. Host ACLs and login limits need its real address. */
export interface RelayedClient {
  readonly remoteAddress: string;
  readonly alpnProtocol: string | false | null;
}

export type ToService =
  | { readonly type: "start"; readonly start: ServiceStart }
  /** Sent with the socket. The service acknowledges it with `taken`. */
  | { readonly type: "connection"; readonly id: number; readonly relayed: RelayedClient | undefined }
  | { readonly type: "stop" };

export type FromService =
  | { readonly type: "ready" }
  | { readonly type: "taken"; readonly id: number }
  | { readonly type: "failed"; readonly sentence: string }
  /** Whether the service has background work. If so, it is restarted after a crash. */
  | { readonly type: "work"; readonly hasWork: boolean };
