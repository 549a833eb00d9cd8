/**
 * Content negotiation. A type named in the Accept header takes precedence, then `?accept=`, then wildcards; otherwise
 * the response is 406.
 */
import { rejectRequest } from "@vitrine/api";
import { acceptedType } from "@vitrine/http-server";

/** One of `offered` (the first is the default). */
export function negotiate<Type extends string>(
  header: string | undefined,
  override: string | undefined,
  offered: readonly Type[],
): Type {
  const type = acceptedType(header, offered, override);
  if (type !== undefined) return type;
  return rejectRequest(
    "not-acceptable",
    `this endpoint returns ${offered.join(", ")}, but the request accepts only ${JSON.stringify((override ?? header ?? "").slice(0, 200))}`,
  );
}
