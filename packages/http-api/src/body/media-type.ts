/** Parses the parts of a Content-Type header that routes use. */
export interface MediaType {
  /** Lower case, without parameters; "" when there is none. */
  readonly name: string;
  readonly charset: string | null;
  /** The `header` parameter of text/csv (RFC 4180): `absent` if the first row is data. */
  readonly header: string | null;
}

export function mediaType(header = ""): MediaType {
  if (!header.includes(";")) return { name: header.trim().toLowerCase(), charset: null, header: null };
  const [name = "", ...parameters] = header.split(";");
  const parameter = (wanted: string) => {
    for (const part of parameters) {
      const [, found, value] = /^([^\s=]+)="?([^"]+)"?$/.exec(part.trim()) ?? [];
      if (found?.toLowerCase() === wanted) return value!.toLowerCase();
    }
    return null;
  };
  return { name: name.trim().toLowerCase(), charset: parameter("charset"), header: parameter("header") };
}
