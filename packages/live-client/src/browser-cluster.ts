import type { Cluster, ConnectOptions, GroupState, OnTable, TopicState } from "./browser-types.ts";
import { definedFields } from "./defined-fields.ts";
import { firstObstacle, type Obstacle, signalReporter, STARTING } from "./freshness.ts";
import { joinGroup } from "./group-subscription.ts";
import type { LiveSocket } from "./live-socket.ts";
import { logProblem } from "./problem-error.ts";
import { listOf, openRecordsClient, recordsHandler } from "./records-client.ts";
import { wireFormat } from "./subscribe-options.ts";
import { watchRows } from "./watch-rows.ts";
import { TableWatch } from "./watch-table.ts";
import { checkOptions } from "./known-options.ts";

const GROUP_HANDLERS = { onAssigned: 1, onCurrent: 1, onGap: 1, onError: 1 } as const;

/** Adds consumer groups, views and SQL tables to the records client. Throws a TypeError if the URL is invalid. */
export function openCluster(address: string | undefined, connectOptions?: ConnectOptions): Cluster {
  const { client, addWatch, usedSocket } = openRecordsClient(address, connectOptions);
  return {
    ...client,
    joinGroup(group, topics, onRecords, options = {}) {
      checkOptions("joinGroup", options, { member: 1, from: 1, valueFormat: 1, ...GROUP_HANDLERS });
      const { member, from, valueFormat, onAssigned, onCurrent, onGap, onError = logProblem } = options;
      return joinGroup(
        usedSocket(),
        {
          group,
          topics: listOf(topics),
          isForPage: true,
          wantsProgress: onCurrent !== undefined,
          ...definedFields({ member, from, valueFormat: wireFormat({ valueFormat }) }),
        },
        {
          records: recordsHandler(onRecords, () => null),
          failed: onError,
          ...definedFields({
            gap: onGap,
            obstacle: onCurrent && reportCurrent(usedSocket(), listOf(topics), onCurrent),
          }),
          ...(onAssigned === undefined ? {} : { assigned: ({ partitions }) => onAssigned(partitions) }),
        },
      );
    },
    watchTopics: (listener) => watchRows(usedSocket(), "topics", topicOf, listener),
    watchGroups: (listener) => watchRows(usedSocket(), "groups", groupOf, listener),
    watchTable(name, listener, options = {}) {
      checkOptions("watchTable", options, { onCurrent: 1, onState: 1, onError: 1 });
      return addWatch(new TableWatch(usedSocket(), name, listener as OnTable<unknown>, options));
    },
  };
}

/** A member has no first load, so only the obstacles of its topics count. Losing the connection is one for each. */
function reportCurrent(socket: LiveSocket, topics: readonly string[], onCurrent: (isCurrent: boolean) => void) {
  const obstacles = new Map(topics.map((topic) => [topic, STARTING.obstacle]));
  const report = signalReporter({ onCurrent });
  return (topic: string, obstacle: Obstacle | null) => {
    obstacles.set(topic, obstacle);
    report({ connection: socket.pageStatus, status: "caught-up", obstacle: firstObstacle([...obstacles.values()]) });
  };
}

function topicOf(cell: (column: string) => unknown): TopicState {
  return {
    name: cell("name") as string,
    partitions: cell("partitions") as number,
    replicationFactor: cell("rf") as number,
    records: cell("records") as number,
    sizeBytes: cell("size") as number,
    recordsPerSecond: cell("in_msgs") as number,
    internal: cell("internal") as boolean,
  };
}

function groupOf(cell: (column: string) => unknown): GroupState {
  return {
    id: cell("id") as string,
    state: cell("state") as string,
    members: cell("members") as number,
    topics: cell("topics") as readonly string[],
    lag: cell("lag") as number | null,
    verdict: cell("verdict_text") as string,
  };
}
