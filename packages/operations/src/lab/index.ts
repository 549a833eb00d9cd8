/** The lab: failure scenarios that demonstrate Kafka's behaviour on a live cluster and then restore it. */
export { ClusterLab } from "./cluster-lab.ts";
