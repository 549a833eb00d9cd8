import { useNavigate } from "@tanstack/react-router";
import { plural } from "../../format/numbers.ts";
import { useBootstrapServers } from "../../nodes/bootstrap-servers.ts";
import { curl } from "../../rest/curl.ts";
import { noMoreThan, previewDelete, type RecordsDeletion, topicPath } from "../../rest/deletion.ts";
import { kafkaDeleteTopics } from "../../rest/kafka-tools.ts";
import { useAction } from "../../rest/use-action.ts";
import { TypedConfirmDialog } from "../../ui/typed-confirm-dialog.tsx";
import { TopicUsers } from "./affected-resources.tsx";

export function DeleteTopicDialog({ topic, onClose }: { topic: string; onClose: () => void }) {
  const navigate = useNavigate({ from: "/c/$id" });
  const servers = useBootstrapServers();
  const path = topicPath(topic);
  const remove = useAction<unknown, RecordsDeletion>({
    id: "topic.delete",
    preview: { key: [topic], read: (signal, previous) => previewDelete(path, signal, previous) },
    request: (http, confirmed) => http.text("DELETE", path, noMoreThan(confirmed)),
    done: () => `Topic ${topic} was deleted`,
    onDone: () => void navigate({ to: "/c/$id/topics" }),
  });
  const { limit = null, partitions = [] } = remove.preview ?? {};
  const what =
    limit === null
      ? "All records"
      : limit === 0
        ? "The topic is empty. It"
        : `Up to ${plural(limit, "record")} in ${plural(partitions.length, "partition")}`;
  return (
    <TypedConfirmDialog
      name={topic}
      noun="topic"
      title={`Delete ${topic}`}
      description={`${what} will be deleted from all brokers. This cannot be undone.`}
      confirm="Delete topic"
      action={remove}
      command={curl({ method: "DELETE", path })}
      kafka={kafkaDeleteTopics(servers, [topic])}
      testId="delete-topic"
      onClose={onClose}
    >
      <TopicUsers topics={[topic]} isDeleted />
    </TypedConfirmDialog>
  );
}
