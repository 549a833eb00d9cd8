import { flowNodeId } from "@vitrine/api";
import { UsersRound } from "lucide-react";
import { Fragment } from "react";
import { useIsAttached } from "../../clusters/use-clusters.ts";
import { useBootstrapServers } from "../../nodes/bootstrap-servers.ts";
import { curl } from "../../rest/curl.ts";
import { connectionOptions } from "../../rest/kafka-tools.ts";
import { ResourceLink } from "../../shell/resource-link.tsx";
import { CommandLine } from "../../ui/command-line.tsx";
import { EmptyState } from "../../ui/empty-state.tsx";
import { useFlow } from "../flow/use-flow.ts";

/** Empty state with commands that create a consumer group. */
export function NoGroups({
  group = "billing",
  topic = "orders",
  title,
  readersOf,
}: {
  group?: string;
  topic?: string;
  title: string;
  /** Also names the clients that read this topic, or any topic, without a group. */
  readersOf?: { topic?: string };
}) {
  const servers = useBootstrapServers() || "127.0.0.1:9092";
  return (
    <EmptyState
      icon={UsersRound}
      title={title}
      testId="no-groups"
      action={
        <div className="mt-2 flex w-full flex-col gap-3 text-left">
          <CommandLine
            label="With any Kafka client, such as the console consumer"
            command={`kafka-console-consumer.sh ${connectionOptions(servers)} --topic ${topic} --group ${group} --from-beginning`}
            testId="no-groups-kafka"
          />
          <CommandLine
            label="With curl: join, then poll"
            command={[
              curl({
                method: "POST",
                path: `/groups/${encodeURIComponent(group)}/members`,
                json: { topics: [topic], member: "m1" },
              }),
              curl({ method: "GET", path: `/groups/${encodeURIComponent(group)}/members/m1/records?wait=20s` }),
            ].join("\n")}
            testId="no-groups-curl"
          />
        </div>
      }
    >
      A consumer group distributes partitions among its members and tracks their committed offsets. It is created when a
      consumer joins it or commits an offset. {readersOf !== undefined && <GrouplessReaders {...readersOf} />}
    </EmptyState>
  );
}

const READERS_NAMED = 5;

/** No group does not mean that nothing reads. */
function GrouplessReaders({ topic }: { topic?: string }) {
  const isAttached = useIsAttached();
  const { nodes = [], edges = [] } = useFlow({}).last?.data ?? {};
  if (isAttached) return "Clients may read without a group, which an attached cluster does not report.";
  const ids = new Set(
    edges.flatMap(({ from, to }) => (topic === undefined || from === flowNodeId("topic", topic) ? to : [])),
  );
  const readers = nodes.filter(({ id, kind }) => ids.has(id) && (kind === "reader" || kind === "subscribers"));
  if (readers.length === 0) return null;
  return (
    <span data-testid="groupless-readers" className="mt-2 block text-ink">
      Reading without a group:{" "}
      {readers.slice(0, READERS_NAMED).map((node, index) => (
        <Fragment key={node.id}>
          {index > 0 && ", "}
          <ResourceLink resource={{ type: node.kind, name: node.name }} className="link">
            {node.kind === "reader" ? node.name : `subscribers of ${node.name}`}
          </ResourceLink>
        </Fragment>
      ))}
      {readers.length > READERS_NAMED && ` and ${readers.length - READERS_NAMED} more`}
    </span>
  );
}
