/** What the fitness of a host's broker means for the processes of that host that serve HTTP (HF30, HF33, HF34). */
import type { Broker } from "@vitrine/broker";
import { describeHostFault, type HostFault, isFit, type NodeId } from "@vitrine/core";
import type { HealthCheck } from "@vitrine/http-api";
import { correctRecordTime } from "@vitrine/kafka-client";
import { isReplaceable, type MetadataImage, peerAddressOf } from "@vitrine/metadata";
import { correctAssertionTime } from "@vitrine/security/authentication";

/**
 * An unfit host is not ready while a fit one can take its clients. Without one, it stays ready, because a load balancer
 * would otherwise have no host left. A replaced installation is a check of its own, because `/readyz?sync=` omits it.
 */
export function fitnessChecks(image: MetadataImage, brokerId: NodeId): HealthCheck[] {
  const broker = image.brokers.get(brokerId);
  const check = (name: string, faults: readonly HostFault[]): HealthCheck => {
    if (broker === undefined || faults.length === 0) return { name, ok: true, detail: "ok" };
    const causes = faults.map((fault) => describeHostFault(fault, peerAddressOf(broker)).cause).join(", and ");
    if (isFit(faults)) return { name, ok: true, detail: `broker ${brokerId} leads, but ${causes}` };
    return { name, ok: !isReplaceable(image, faults), detail: `broker ${brokerId} is not fit to lead: ${causes}` };
  };
  const { installation, others = [] } = Object.groupBy(broker?.faults ?? [], ({ reason }) =>
    reason === "installation" ? "installation" : "others",
  );
  return [check("fitness", others), ...(installation ? [check("installation", installation)] : [])];
}

/** Gives this process's records and assertions the majority's time while the clock of the host's broker is wrong. */
export function followClockFault(node: Broker, brokerId: NodeId): void {
  let appliedMs = 0;
  const follow = () => {
    const broker = node.image.brokers.get(brokerId);
    // Old metadata and a fenced broker have the faults of an earlier run, which may have been repaired since.
    if (!node.hasCaughtUp || !broker || broker.fenced) return;
    const fault = broker.faults.find((one) => one.reason === "clock");
    const aheadMs = fault?.aheadMs ?? 0;
    if (aheadMs === appliedMs) return;
    appliedMs = aheadMs;
    correctRecordTime(Math.max(0, -aheadMs));
    correctAssertionTime(aheadMs);
  };
  node.onDelta(follow);
  // This is also called when the node has caught up.
  node.onQuorumChange(follow);
}
