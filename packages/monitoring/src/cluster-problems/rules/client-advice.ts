/** What a consumer's timeout is called in its own client (PB44). */
import type { GroupMemberInfo } from "@vitrine/api";
import { HTTP_CLIENT_ID } from "@vitrine/core";

export const TIMEOUTS = {
  kafka: { name: "max.poll.interval.ms", fix: "Raise that setting, or process fewer records between two polls." },
  kafkajs: { name: "sessionTimeout", fix: "Raise that option, or call heartbeat() during long work." },
  http: { name: "max_poll_interval_ms", fix: "Raise that parameter, or take fewer records at a time." },
} as const;

export type ClientKind = keyof typeof TIMEOUTS;

/** KafkaJS reports no software, but has its own name for its assignor. Our client offers that among others. */
export function clientOf({ client_id: id, protocols = [] }: Partial<GroupMemberInfo>): ClientKind {
  if (id === HTTP_CLIENT_ID) return "http";
  return id === "kafkajs" || protocols.join() === "RoundRobinAssigner" ? "kafkajs" : "kafka";
}
