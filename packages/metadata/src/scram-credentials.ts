/** DescribeUserScramCredentials (KIP-554). Salts and keys are never returned. */
import type {
  DescribeUserScramCredentialsRequest,
  DescribeUserScramCredentialsResponse,
  DescribeUserScramCredentialsResponseCredentialInfo,
} from "@vitrine/protocol/types";
import { errorFields, reject } from "./control/draft.ts";
import type { MetadataImage } from "./image/image.ts";
import { repeated } from "./repeated.ts";

/** The credentials of the listed users, or of all users if none is listed. */
export function describeUserScramCredentials(
  image: MetadataImage,
  request: DescribeUserScramCredentialsRequest,
): DescribeUserScramCredentialsResponse {
  const known = new Map<string, DescribeUserScramCredentialsResponseCredentialInfo[]>();
  for (const { user, mechanism, iterations } of image.scramCredentials.values())
    known.set(user, [...(known.get(user) ?? []), { mechanism, iterations }]);
  const requested = (request.users ?? []).map(({ name }) => name);
  const duplicates = repeated(requested);
  const users = requested.length === 0 ? [...known.keys()] : [...new Set(requested)];
  const results = users.map((user) => {
    if (duplicates.has(user)) {
      const message = `Cannot describe SCRAM credentials for the same user twice in a single request: ${user}`;
      return { user, ...errorFields(reject("DUPLICATE_RESOURCE", message)), credentialInfos: [] };
    }
    const credentialInfos = known.get(user);
    if (!credentialInfos) {
      const message = `Attempt to describe a user credential that does not exist: ${user}`;
      return { user, ...errorFields(reject("RESOURCE_NOT_FOUND", message)), credentialInfos: [] };
    }
    return { user, errorCode: 0, errorMessage: "", credentialInfos };
  });
  return { throttleTimeMs: 0, errorCode: 0, errorMessage: "", results };
}
