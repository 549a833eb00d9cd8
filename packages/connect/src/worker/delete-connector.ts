/**
 * Deletes a connector together with what it created (CN19). The connector is removed last, so a deletion that fails or
 * is interrupted can be repeated.
 */
import { pollUntil } from "@vitrine/kafka-client";
import { commandFailure, type Decision, remove, setTarget } from "../cluster/commands.ts";
import { type ConnectorRow, runningConfig } from "../cluster/connector-table.ts";
import { resolveSettings } from "../config/config-providers.ts";
import type { ConnectWorker } from "./connect-worker.ts";
import type { KnownPlugin } from "./plugin-catalog.ts";
import { removeSinkGroup } from "./sink-group.ts";

/** In addition to the time that a task has to stop, and to the session timeout of a worker that has died. */
const STOP_MARGIN_MS = 10_000;

/** Cleans up, and returns the records that remove the connector. With `force`, nothing is cleaned up. */
export async function deleteConnector(worker: ConnectWorker, name: string, force: boolean): Promise<Decision> {
  const { connectors, apacheWorkers } = worker.state;
  const row = connectors.row(name);
  const plugin = worker.catalog.find(row?.config.get("connector.class") ?? "", "source", "sink");
  const hasLeftovers = plugin !== null && (plugin.type === "sink" || plugin.cleansUp === true);
  if (row === undefined || !hasLeftovers || force || apacheWorkers.arePresent) return remove(connectors, name);
  // In a restored cluster, a replication slot still belongs to the connector in the original cluster.
  const ownsResources = !connectors.isStoppedByRestore(name);
  try {
    await stop(worker, row);
    if (plugin.cleansUp === true && ownsResources) await cleanUp(worker, row, plugin);
    if (plugin.type === "sink") await removeSinkGroup(worker, name);
    return remove(connectors, name);
  } catch (error) {
    if (row.target !== "STOPPED") await write(worker, setTarget(connectors, name, row.target));
    return commandFailure(
      "conflict",
      `${name} was not deleted, because it could not clean up: ${worker.secrets.redact((error as Error).message)}. ` +
        `Try again, or use DELETE /connectors/${name}?force=true to delete it and leave what it created`,
    );
  }
}

async function stop(worker: ConnectWorker, { name, target }: ConnectorRow): Promise<void> {
  const { state, config } = worker;
  if (target !== "STOPPED") await write(worker, setTarget(state.connectors, name, "STOPPED"));
  // A task that has just started here may not have a status yet.
  await worker.untilFollowed();
  const hasStopped = async () => {
    const tasks = state.connectors.row(name)?.tasks ?? [];
    return tasks.every((_own, task) => state.statuses.of({ connector: name, task }) === undefined) || null;
  };
  const timeoutMs = config["task.shutdown.graceful.timeout.ms"] + config["session.timeout.ms"] + STOP_MARGIN_MS;
  if ((await pollUntil(hasStopped, { timeoutMs })) === null)
    throw new Error(`its tasks did not stop within ${timeoutMs / 1_000} s`);
}

async function cleanUp(worker: ConnectWorker, row: ConnectorRow, { name, module }: KnownPlugin): Promise<void> {
  const { settings, errors } = resolveSettings(runningConfig(row), worker.config["config.providers"]);
  if (errors[0] !== undefined) throw new Error(errors[0].message);
  worker.secrets.remember(row.name, row.config, settings);
  await worker.state.untilOffsetsRead();
  const offsets = await worker.inspector.call("cleanUp", [row.name, { plugin: { name, module }, settings }]);
  await worker.state.writeOffsets(row.name, offsets);
}

async function write({ state }: ConnectWorker, decision: Decision): Promise<void> {
  if (decision.ok) await state.writeConnectors(decision.records);
}
