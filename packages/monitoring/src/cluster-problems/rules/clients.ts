/** How consumers differ by their client library (PB44). */
import type { GroupMemberInfo } from "@vitrine/api";
import { HTTP_CLIENT_ID } from "@vitrine/core";

const KAFKA = {
  /** The setting that limits the work between two polls. */
  timeout: "max.poll.interval.ms",
  fix: "Raise that setting, or process fewer records between two polls.",
  /** Otherwise the session timeout limits the work, and a member that hangs looks like one that was killed. */
  hasBackgroundHeartbeat: true,
  /** Why the heartbeats of a running process may stop. */
  silence: "lost its connection",
  /** How long a member that does not fetch may be working through one batch. */
  batchMs: 0,
};

export const CLIENTS = {
  kafka: KAFKA,
  http: { ...KAFKA, timeout: "max_poll_interval_ms", fix: "Raise that parameter, or take fewer records at a time." },
  kafkajs: {
    timeout: "sessionTimeout",
    fix: "Raise that option, or call heartbeat() during long work.",
    hasBackgroundHeartbeat: false,
    silence: "a handler ran past sessionTimeout without heartbeat()",
    batchMs: 300_000,
  },
};

export type Client = typeof KAFKA;

/** KafkaJS reports no software, but has its own name for its assignor. Our client offers that among others. */
export function clientOf({ client_id: id, protocols = [] }: Partial<GroupMemberInfo>): Client {
  if (id === HTTP_CLIENT_ID) return CLIENTS.http;
  return id === "kafkajs" || protocols.join() === "RoundRobinAssigner" ? CLIENTS.kafkajs : CLIENTS.kafka;
}
