/**
 * DescribeUserScramCredentials, version 0: lists the users' credentials from this node's image. Salts and keys are
 * never returned.
 */
import { describeUserScramCredentials } from "@vitrine/metadata";
import type { DescribeUserScramCredentialsRequest } from "@vitrine/protocol/types";
import type { Handler } from "../requests/request.ts";

export const describeScram: Handler = (parts, request, _from, reply) =>
  reply(describeUserScramCredentials(parts.image(), request.body as DescribeUserScramCredentialsRequest));
