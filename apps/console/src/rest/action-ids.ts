/**
 * Every action of the console that changes something. `useAction` takes only these ids, and `e2e/fixtures/actions/`
 * does not compile without a scenario for each.
 */
export type ActionId = ClusterActionId | ServiceActionId | SecurityActionId | PracticeActionId;

/** Topics, groups, brokers and the cluster. */
export type ClusterActionId =
  | "topic.create"
  | "topic.delete"
  | "topic.configure"
  | "topic.add-partitions"
  | "topic.delete-records"
  | "topics.bulk"
  | "records.produce"
  | "records.resend"
  | "records.import"
  | "group.reset"
  | "group.skip"
  | "group.delete"
  | "transaction.abort"
  | "node.control"
  | "broker.add"
  | "broker.move"
  | "broker.cancel-drain"
  | "reassignment.start"
  | "reassignment.cancel"
  | "leaders.elect"
  | "cluster.label"
  | "problem.dismiss"
  | "fault.add"
  | "fault.outage"
  | "fault.remove";

/** Connect, queues, schemas, SQL and the demo. */
export type ServiceActionId =
  | "connector.create"
  | "connector.edit"
  | "connector.control"
  | "connector.delete"
  | "connector.resend"
  | "queue.create"
  | "queue.configure"
  | "queue.pause"
  | "queue.purge"
  | "queue.delete"
  | "queue.redrive"
  | "job.add"
  | "job.retry"
  | "job.discard"
  | "job.run"
  | "schema.create"
  | "schema.register"
  | "schema.compatibility"
  | "schema.delete"
  | "sql.run"
  | "query.pause"
  | "query.terminate"
  | "demo.start"
  | "demo.remove"
  | "demo.traffic";

/** Users, ACLs and tokens, which only a secured cluster has. */
export type SecurityActionId =
  | "user.create"
  | "user.change"
  | "user.delete"
  | "user.transfer"
  | "acl.add"
  | "acl.delete"
  | "token.create"
  | "token.revoke"
  | "password.change";

/** The lab, and the controls of the partition view. */
export type PracticeActionId = "lab.run" | "lab.stop" | "practice.write" | "practice.flow" | "practice.compact";

/** The actions that would hang, and take effect when the quorum returns. Their buttons have `needsQuorum`. */
export function needsQuorum(id: ActionId): boolean {
  return /^(topic\.(?!delete-records)|connector\.(?!resend)|queue\.(?!redrive)|schema\.|query\.|user\.|acl\.)/.test(id);
}
