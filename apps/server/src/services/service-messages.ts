/** The messages between a service's port and its process. */
import type { ServiceWork } from "@vitrine/api";
import type { KafkaAddress } from "@vitrine/kafka-client/network-engine";
import type { AccessOptions } from "@vitrine/http-server";
import type { ServerOptions } from "../server-options.ts";
import type { ServiceAddresses } from "./services.ts";

/** What all services of a cluster have in common. */
export interface ServiceContext {
  readonly options: ServerOptions;
  readonly bootstrap: readonly KafkaAddress[];
  /** This host's name in the cluster. Unlike the system's host name, which is the default, it is unique. */
  readonly hostName?: string | undefined;
  /** The Kafka client properties file of an attached cluster. */
  readonly commandConfig: string | null;
  /** The cluster must not be changed, so services that need to write are not opened. */
  readonly readOnly?: boolean;
  /** The cluster was started with `--ephemeral`. */
  readonly ephemeral?: boolean;
  /** Holds the logs and the SQL state. Without it, logs go to standard error and the state is temporary. */
  readonly dataDir: string | null;
  /** The nodes' security settings, with the `gateway` certificate. Absent if nothing is secured. */
  readonly security?: Readonly<Record<string, string>>;
  /** The cluster secret. Present with `security`. */
  readonly secret?: string;
  /** HTTP addresses of the gateway, then of the brokers. Present with `security`. */
  readonly apiUrls?: readonly string[];
}

export interface ServiceStart extends ServiceContext {
  /** The service's own port. */
  readonly port: number;
  readonly access: AccessOptions;
  readonly services: ServiceAddresses;
  readonly sqlStateDir: string;
}

/** The client of a connection that the parent decrypts. Host ACLs and login limits need its real address. */
export interface RelayedClient {
  readonly remoteAddress: string;
  readonly alpnProtocol: string | false | null;
}

export type ToService =
  | { readonly type: "start"; readonly start: ServiceStart; readonly title: string }
  /** Begin the deferred work without waiting for a request. */
  | { readonly type: "resume" }
  /** Sent with the socket. The service acknowledges it with `taken`. */
  | { readonly type: "connection"; readonly id: number; readonly relayed: RelayedClient | undefined }
  | { readonly type: "report" }
  /** Close all client connections. The reply is `disconnected`. */
  | { readonly type: "disconnect" }
  | { readonly type: "stop"; readonly withinMs: number };

export type FromService =
  /** It accepts connections. A dormant service has not begun its deferred work. */
  | { readonly type: "ready"; readonly isDormant: boolean }
  /** A dormant service is beginning its work. `ready` or `failed` follows. */
  | { readonly type: "beginning" }
  | { readonly type: "disconnected" }
  | { readonly type: "taken"; readonly id: number }
  /** The response to `report`; null if it failed. */
  | { readonly type: "report"; readonly work: ServiceWork | null }
  | { readonly type: "failed"; readonly message: string }
  /** Whether the service has background work. If so, it is restarted after a crash. */
  | { readonly type: "work"; readonly hasWork: boolean };
