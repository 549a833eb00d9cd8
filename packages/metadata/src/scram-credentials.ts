/** DescribeUserScramCredentials (KIP-554). Salts and keys are never returned. */
import { errorCode, type ErrorName } from "@vitrine/core";
import type {
  DescribeUserScramCredentialsRequest,
  DescribeUserScramCredentialsResponse,
  DescribeUserScramCredentialsResponseCredentialInfo,
} from "@vitrine/protocol/types";
import { reject } from "./control/draft.ts";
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
    const credentialInfos = duplicates.has(user) ? [] : (known.get(user) ?? []);
    if (duplicates.has(user))
      return {
        user,
        ...errorResult(
          "DUPLICATE_RESOURCE",
          `Cannot describe SCRAM credentials for the same user twice in a single request: ${user}`,
        ),
        credentialInfos,
      };
    if (credentialInfos.length === 0)
      return {
        user,
        ...errorResult("RESOURCE_NOT_FOUND", `Attempt to describe a user credential that does not exist: ${user}`),
        credentialInfos,
      };
    return { user, errorCode: 0, errorMessage: "", credentialInfos };
  });
  return { throttleTimeMs: 0, errorCode: 0, errorMessage: "", results };
}

function errorResult(error: ErrorName, message: string): { errorCode: number; errorMessage: string | null } {
  return { errorCode: errorCode(error), errorMessage: reject(error, message).message };
}
