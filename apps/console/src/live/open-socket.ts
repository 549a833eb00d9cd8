import { LiveSocket } from "@vitrine/live-client";
import { address } from "../url/root.ts";

/** A connection to this page's gateway, not yet started. Fault rules do not apply to it. */
export function openSocket(client: string): LiveSocket {
  return new LiveSocket({ gateways: [address], client, faults: false });
}
