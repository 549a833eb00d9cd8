/** Parses the parts of a Content-Type header that routes use. */
import { MIMEType } from "node:util";

export interface MediaType {
  /** Lower case, without parameters; "" when there is none. */
  readonly name: string;
  readonly charset: string | null;
  /** The `header` parameter of text/csv (RFC 4180): `absent` if the first row is data. */
  readonly header: string | null;
}

export function mediaType(header = ""): MediaType {
  // Most writes have no parameters, and `MIMEType` would take five times as long.
  if (!header.includes(";")) return { name: header.trim().toLowerCase(), charset: null, header: null };
  try {
    const { essence, params } = new MIMEType(header);
    const parameter = (name: string) => params.get(name)?.toLowerCase() || null;
    return { name: essence, charset: parameter("charset"), header: parameter("header") };
  } catch {
    // Only a hook can see a malformed type: Fastify rejects it with 415 before the handler.
    return { name: "", charset: null, header: null };
  }
}
