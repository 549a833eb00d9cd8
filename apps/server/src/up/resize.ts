/** Adds and removes the broker processes of a running `vitrine up` (UR1 to UR5 in the supervisor's SPEC.md). */
import { rm } from "node:fs/promises";
import { errorMessageOf } from "@vitrine/core";
import type { ResizeCommand, ResizeResult } from "@vitrine/operations";
import { freeBrokerId, withBroker, withoutBroker } from "../data-directory/cluster-file.ts";
import { hasNodeData } from "../data-directory/node-directory.ts";
import { type LayoutRequest, planLayout } from "../layout/layout.ts";
import { withBrokerPorts } from "../layout/ports.ts";
import { replacementMessage } from "../replaced-installation.ts";
import type { Supervisor } from "../supervisor/supervisor.ts";
import type { Run } from "./cluster-run.ts";
import { BROKERS_MAX } from "./up-options.ts";

const conflict = (detail: string): ResizeResult => ({ ok: false, reason: "conflict", detail });
const failed = (detail: string): ResizeResult => ({ ok: false, reason: "failed", detail });

export function resizer(
  run: Run,
  atStart: LayoutRequest,
  isRunning: () => boolean,
  onPorts: (ports: Run["ports"]) => void,
) {
  const { directory, listeners, options, security, progress } = run;
  const brokersAtStart = atStart.cluster.brokers.length;
  let { ports } = atStart;
  let isBusy = false;

  async function add(supervisor: Supervisor, dryRun: boolean): Promise<ResizeResult> {
    if (listeners?.explicit.length || listeners?.clients.some(({ advertisedPort }) => advertisedPort !== null))
      return conflict(
        "the listener settings fix this cluster's ports, so clients might not reach a new broker; start vitrine up " +
          "with a higher --brokers, or run one container per broker",
      );
    const known = directory.saved();
    if (known.brokers.length >= BROKERS_MAX) return conflict(`vitrine up runs at most ${BROKERS_MAX} brokers`);
    const id = freeBrokerId(known);
    const chosen = await withBrokerPorts(ports, id - known.brokers[0]!, options);
    if (!chosen.ok) return conflict(chosen.message);
    const cluster = { ...withBroker(known, id), addedLive: [...(known.addedLive ?? []), id] };
    const { nodes } = planLayout({ ...atStart, cluster, ports: chosen.value, brokersAtStart });
    const spec = nodes.find((node) => node.id === id)!;
    if (hasNodeData(spec.dir)) return conflict(`${spec.dir} has the data of an earlier broker; move or delete it`);
    const obstacle = replacementMessage();
    if (obstacle !== null) return failed(`no broker was added, because ${obstacle}`);
    if (dryRun) return { ok: true, id };
    await security?.addNode?.(id);
    if (!isRunning()) return conflict("the cluster is stopping");
    const saved = directory.save(cluster);
    if (!saved.ok) return failed(saved.message);
    ports = chosen.value;
    onPorts(ports);
    const error = await supervisor.add(spec);
    return error === null ? { ok: true, id } : failed(`${error}; restart it, or send DELETE /brokers/${id}`);
  }

  async function remove(supervisor: Supervisor, id: number, dryRun: boolean): Promise<ResizeResult> {
    const known = directory.saved();
    const process = supervisor.processes.find(({ spec }) => spec.id === id);
    if (process === undefined) return conflict(`broker ${id} has already been removed`);
    if (known.voters.includes(id)) return conflict(`node ${id} is a voter of the controller quorum, which is fixed`);
    if (id === known.brokers[0]) return conflict(`broker ${id} is the services' bootstrap server; remove another one`);
    const factor = Math.min(3, brokersAtStart);
    if (known.brokers.length <= factor)
      return conflict(`new topics need ${factor} brokers (default.replication.factor); add a broker first`);
    if (dryRun) return { ok: true, id };
    const saved = directory.save(withoutBroker(known, id));
    if (!saved.ok) return failed(saved.message);
    await supervisor.remove(process);
    await rm(process.spec.dir, { recursive: true, force: true, maxRetries: 10 });
    progress.process(process.name, "removed");
    return { ok: true, id };
  }

  return async (supervisor: Supervisor, { remove: id, dryRun = false }: ResizeCommand): Promise<ResizeResult> => {
    if (!isRunning()) return conflict("the cluster is starting or stopping; retry when it is ready");
    if (isBusy) return conflict("another broker is being added or removed; retry when that has finished");
    isBusy = true;
    return (id === null ? add(supervisor, dryRun) : remove(supervisor, id, dryRun))
      .catch((error: unknown) => failed(errorMessageOf(error)))
      .finally(() => (isBusy = false));
  };
}
