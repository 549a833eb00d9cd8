import { useNavigate } from "@tanstack/react-router";
import { useBootstrapServers } from "../../nodes/bootstrap-servers.ts";
import { curl } from "../../rest/curl.ts";
import { http } from "../../rest/http.ts";
import { kafkaDeleteTopics } from "../../rest/kafka-tools.ts";
import { useDialogMutation } from "../../rest/use-dialog-mutation.ts";
import { TypedConfirmDialog } from "../../ui/typed-confirm-dialog.tsx";
import { TopicUsers } from "./affected-resources.tsx";

/** Confirms the deletion of a topic. `what` describes the data that is deleted with it. */
export function DeleteTopicDialog({ topic, what, onClose }: { topic: string; what: string; onClose: () => void }) {
  const navigate = useNavigate({ from: "/c/$id" });
  const servers = useBootstrapServers();
  const mutation = useDialogMutation({
    refresh: ["topic", topic],
    request: () => http.deleteTopic(topic),
    done: () => `Topic ${topic} was deleted`,
    onDone: () => void navigate({ to: "/c/$id/topics" }),
  });
  return (
    <TypedConfirmDialog
      name={topic}
      noun="topic"
      title={`Delete ${topic}`}
      description={`${what} will be deleted from all brokers. This cannot be undone.`}
      confirm="Delete topic"
      mutation={mutation}
      command={curl({ method: "DELETE", path: `/topics/${topic}` })}
      kafka={kafkaDeleteTopics(servers, [topic])}
      testId="delete-topic"
      onClose={onClose}
    >
      <TopicUsers topics={[topic]} isDeleted />
    </TypedConfirmDialog>
  );
}
