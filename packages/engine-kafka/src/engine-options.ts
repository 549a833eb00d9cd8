import type { ClusterColour, ContainedErrors } from "@vitrine/core";
import type { ChannelAuth, Logger, Software, TlsChoice } from "@vitrine/kafka-connections";

export interface KafkaAddress {
  readonly host: string;
  readonly port: number;
}

export interface KafkaEngineOptions {
  /** `bootstrap.servers`. */
  readonly bootstrap: readonly KafkaAddress[];
  readonly auth: ChannelAuth;
  readonly tls: TlsChoice;
  /** Sends only requests that change nothing in the cluster. Default false. */
  readonly readOnly?: boolean;
  readonly software: Software;
  readonly logger: Logger;
  /** The process's boundary for errors of those who follow. */
  readonly errors: ContainedErrors;
  /** What people here call it; the cluster itself keeps no such thing. */
  readonly label?: ClusterLabel;
}

export interface ClusterLabel {
  readonly name: string | null;
  readonly colour: ClusterColour | null;
}
