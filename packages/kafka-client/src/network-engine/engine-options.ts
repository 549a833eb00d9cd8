import type { ClusterColour, ContainedErrors, Logger } from "@vitrine/core";
import type { ChannelAuth, Software, TlsChoice } from "@vitrine/kafka-connections";

export interface KafkaAddress {
  readonly host: string;
  readonly port: number;
}

export interface KafkaEngineOptions {
  /** `bootstrap.servers`. */
  readonly bootstrap: readonly KafkaAddress[];
  /** Default: no SASL. */
  readonly auth?: ChannelAuth;
  /** Default: no TLS. A function is called for each connection, so that renewed certificates apply. */
  readonly tls?: TlsChoice | (() => TlsChoice);
  /** Sends only requests that change nothing in the cluster. Default false. */
  readonly readOnly?: boolean;
  /** Tracks all topics, the brokers and the controller quorum, for live views. Default: only the topics in use. */
  readonly tracksCluster?: boolean;
  /** Reports the actors and entries of `actingFor` handles to the audit log of a Vitrine cluster. Default false. */
  readonly reportsActions?: boolean;
  /** Default: "vitrine" and its version. */
  readonly software?: Software;
  /** `client.id`, which brokers use for quotas, logs and member ids. Default: the software's name. */
  readonly clientId?: string;
  /** Default: logs nothing. */
  readonly logger?: Logger;
  /** Contains errors thrown by metadata listeners. Default: they are reported to `logger`. */
  readonly errors?: ContainedErrors;
  /** The name and colour from the command line; Apache Kafka stores neither. */
  readonly label?: ClusterLabel;
  /** Called for each request of a handle from `sharedCluster`, but not for the engine's own requests. */
  readonly onCallerRequest?: () => void;
}

export interface ClusterLabel {
  readonly name: string | null;
  readonly colour: ClusterColour | null;
}
