/** Finds the groups in which certain Apache Kafka Connect workers still run. */
import { Admin, type GroupDescription, pollUntil } from "@vitrine/kafka-client";
import type { Engine } from "@vitrine/kafka-client/engine";

/** Coordinators need a moment after the cluster's start, and a group has no protocol while it rebalances. */
const SETTLE_MS = 5_000;
/** A worker's default `client.id` contains its worker id: `connect-10.0.0.7:8083`. */
const DEFAULT_CLIENT_ID = /^connect-(.+:\d+)$/;

export interface ApacheGroups {
  readonly groups: readonly GroupDescription[];
  /** False if a coordinator did not respond, so that the workers may run in a group that is missing here. */
  readonly isComplete: boolean;
}

/** A member with another `client.id` could be any worker, so its group counts. */
export async function groupsOfWorkers(engine: Engine, workerIds: ReadonlySet<string>): Promise<ApacheGroups> {
  let found: ApacheGroups = { groups: [], isComplete: true };
  if (workerIds.size === 0) return found;
  const admin = new Admin(engine);
  const mayBeWorker = ({ clientId }: { readonly clientId: string }) => {
    const workerId = DEFAULT_CLIENT_ID.exec(clientId)?.[1];
    return workerId === undefined || workerIds.has(workerId);
  };
  await pollUntil(
    async () => {
      const { groups, unavailable } = await admin.listGroups();
      const listed = groups.filter(({ protocolType, state }) => protocolType === "connect" && state !== "Dead");
      const described = await admin.describeGroups(listed);
      found = {
        groups: described.filter(({ members }) => members.some(mayBeWorker)),
        isComplete: unavailable.length === 0 && described.length === listed.length,
      };
      return found.isComplete && found.groups.every(({ state }) => state === "Stable") ? true : null;
    },
    { timeoutMs: SETTLE_MS },
  );
  return found;
}
