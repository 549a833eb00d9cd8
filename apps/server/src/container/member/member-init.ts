/** Creates a member's declared state, while other brokers are still starting and may declare the same. */
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { errorMessageOf } from "@vitrine/core";
import type { ClusterApi } from "../../api-client/cluster-api.ts";
import { initApi, retrying } from "../../init/init-api.ts";
import type { GatewayLaunch } from "../../gateway/gateway-plan.ts";
import type { DeclaredState } from "../../init/declared-state.ts";
import { createDeclared } from "../../init/init-hooks.ts";
import { StartupHold, type SetHold } from "../../init/startup-hold.ts";
import type { Progress } from "../../up/progress.ts";
import type { RecalledSettings } from "../../up/recall-settings.ts";
import { withInitLock } from "./init-lock.ts";
import type { MemberPlan } from "./member-plan.ts";

/** Short, because the missing broker's container may be waiting for this one to become healthy. */
const BROKERS_WITHIN_MS = 15_000;
/** Declared topics cannot be created without the brokers. */
const NEEDED_BROKERS_WITHIN_MS = 300_000;
const POLL_INTERVAL_MS = 250;

const markerOf = (dataDir: string) => join(dataDir, "has-been-ready");

/** CM11. Call it before the node starts. */
export function memberHold({ options }: MemberPlan, declared: DeclaredState | null, setHold: SetHold): StartupHold {
  return new StartupHold(declared, declared !== null && !existsSync(markerOf(options.dataDir)), setHold);
}

/** Returns the reason if the state could not be created. */
export async function initialiseCluster(
  { node, identity, options: { dataDir } }: MemberPlan,
  declared: DeclaredState | null,
  { url, start: access }: GatewayLaunch,
  hold: StartupHold,
  progress: Progress,
  settings: Pick<RecalledSettings, "save">,
): Promise<string | null> {
  const api = initApi(url, access);
  const target = { url, access, dataDir, progress };
  void hold.releaseSeeded(target);
  const byDefault = Number(node["default.replication.factor"] ?? 1);
  const needed = Math.max(1, ...(declared?.topics.map(({ replication }) => replication ?? byDefault) ?? []));
  const isExclusive = declared !== null && needsLock(declared);
  await awaitBrokers(api, Math.max(needed, isExclusive ? byDefault : 1), NEEDED_BROKERS_WITHIN_MS, progress);
  await awaitBrokers(api, byDefault, BROKERS_WITHIN_MS, progress);
  hold.onNodesReady();
  const create = async () => (await createDeclared(declared, target)) ?? settings.save(declared);
  const error = await (isExclusive ? withInitLock(api, identity.nodeId, progress, create) : create()).catch(
    (thrown: unknown) => `Cannot create the declared state: ${errorMessageOf(thrown)}`,
  );
  // After the first ready start, failed declarations only warn: an exit could cost the cluster its quorum (CM10).
  const marker = markerOf(dataDir);
  if (!existsSync(marker)) {
    if (error !== null) return error;
    writeFileSync(marker, "");
  } else if (error !== null) progress.warn(error);
  await hold.release();
  return null;
}

/** The controller already orders the creation of topics, users and ACLs. */
function needsLock({ topics, schemas, sql, queues, connectors }: DeclaredState): boolean {
  return [schemas, sql, queues, connectors, ...topics.map(({ records }) => records)].some(({ length }) => length > 0);
}

/** Stopped brokers stay registered, so only a new cluster waits. */
async function awaitBrokers(api: ClusterApi, count: number, withinMs: number, progress: Progress): Promise<void> {
  const deadlineMs = performance.now() + withinMs;
  for (let polls = 0; ; polls++) {
    const { length } = await retrying(() => api.list("/brokers"));
    if (length >= count) return;
    if (polls === 0) progress.line(`Waiting for ${count} brokers, because topics have ${count} replicas ...`);
    if (performance.now() > deadlineMs) {
      return progress.warn(
        `Only ${length} of ${count} brokers have joined, so topics with ${count} replicas cannot be created; start ` +
          "the others, or lower the topics' replication or KAFKA_DEFAULT_REPLICATION_FACTOR.",
      );
    }
    await delay(POLL_INTERVAL_MS);
  }
}
