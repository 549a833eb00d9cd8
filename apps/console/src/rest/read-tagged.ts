import { HttpClient } from "@vitrine/live-client";
import { sessionFetch } from "../access/session.ts";
import { root } from "../url/root.ts";

/** The options of a request that must fail with 412 if the resource has changed since it was read. */
export interface Unchanged {
  readonly ifMatch?: string;
}

/** Reads a resource for an action's preview. Read this first, so that other parts of a preview are never older. */
export async function readTagged<Data>(
  path: string,
  signal: AbortSignal,
): Promise<{ data: Data; unchanged: Unchanged }> {
  let unchanged: Unchanged = {};
  const client = new HttpClient({
    baseUrl: root,
    async fetch(input, init) {
      const response = await sessionFetch(input, init);
      // A proxy that compresses the response marks its ETag as weak, which If-Match would never accept.
      const etag = response.headers.get("etag")?.replace(/^W\//, "");
      if (etag !== undefined) unchanged = { ifMatch: etag };
      return response;
    },
  });
  const data = await client.json<Data>("GET", path, { signal });
  return { data, unchanged };
}
