import type { NodeId } from "@vitrine/core";
import { clientEndpointOf, type MetadataImage } from "@vitrine/metadata";

/** The addresses of the leaders that a response names, which save the client a metadata request (KIP-951). */
export function nodeEndpointsOf(
  image: MetadataImage,
  nodes: Iterable<NodeId>,
  listenerName: string | undefined,
): { nodeId: NodeId; host: string; port: number; rack: string | null }[] {
  const endpoints: { nodeId: NodeId; host: string; port: number; rack: string | null }[] = [];
  for (const nodeId of nodes) {
    const broker = image.brokers.get(nodeId);
    const at = broker && clientEndpointOf(broker, listenerName);
    if (at) endpoints.push({ nodeId, host: at.host, port: at.port, rack: broker.rack });
  }
  return endpoints;
}
