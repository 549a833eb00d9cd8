/**
 * `/client.js`, for `<script type="module">`. Same as `vitrine/browser`, except that the URL defaults to the server
 * that served the file.
 */
import { openCluster } from "./browser-cluster.ts";
import type { Cluster, ConnectOptions } from "./browser-types.ts";

/** Connects to a gateway or broker. The URL defaults to the server that served this file. */
export function connect(url: string = new URL(".", import.meta.url).href, options?: ConnectOptions): Cluster {
  return openCluster(url, options);
}
