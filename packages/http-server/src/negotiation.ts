/** Content negotiation by the Accept and Accept-Encoding headers. */
import type { IncomingHttpHeaders } from "node:http";
import Negotiator from "negotiator";

/** Each range is compared with each offered type, and a header has room for thousands. */
const RANGES_MAX = 32;
/** No offered type has parameters, so `application/json; charset=utf-8` would match none of them. */
const PARAMETERS_BUT_WEIGHT = /;(?!\s*q=)[^;,]*/g;

/**
 * One of `offered`, of which the first is the default; undefined if none is acceptable. A type named in the header
 * takes precedence, then `override`, then the header's wildcards.
 */
export function acceptedType<Type extends string>(
  header: string | undefined,
  offered: readonly Type[],
  override?: string,
): Type | undefined {
  const accept = negotiatorOf(header ?? "*/*");
  const named = accept.mediaTypes().find((type) => offered.includes(type as Type));
  return (named ?? (override === undefined ? accept : negotiatorOf(override)).mediaType([...offered])) as
    | Type
    | undefined;
}

function negotiatorOf(header: string): Negotiator {
  const ranges = header.toLowerCase().split(",", RANGES_MAX).join();
  return new Negotiator({ headers: { accept: ranges.replaceAll(PARAMETERS_BUT_WEIGHT, "") } });
}

export function acceptsGzip(request: { readonly headers: IncomingHttpHeaders }): boolean {
  return new Negotiator(request).encoding(["gzip"]) !== undefined;
}
