/** The response of `/problems/:slug`, to which the `type` of every problem document refers. */
import {
  CLIENT_PROBLEM_TYPES,
  kafkaProblem,
  PROBLEM_TYPES,
  problemSlug,
  type ProblemType,
  rejectRequest,
} from "@vitrine/api";
import { ERRORS } from "@vitrine/core";

const TYPES = new Map(Object.entries<ProblemType>(PROBLEM_TYPES));
const CLIENT_TYPES = new Map(Object.entries(CLIENT_PROBLEM_TYPES));

/** The status and `retriable` are the usual ones. A single response may differ. */
export function explainProblem(slug: string) {
  const row = TYPES.get(slug);
  if (row !== undefined) {
    const [status, title, about, retriable = false] = row;
    return { type: `/problems/${slug}`, title, about, retriable, status };
  }
  const clientRow = CLIENT_TYPES.get(slug);
  if (clientRow !== undefined) {
    const [status, title, retriable = false] = clientRow;
    const about = "A client reports this error itself; see its detail field.";
    return { type: `/problems/${slug}`, title, about, retriable, status };
  }
  const error =
    ERRORS.find(({ name }) => problemSlug(name) === slug) ??
    rejectRequest("unknown-problem-type", `no error has the slug ${JSON.stringify(slug)}`, {
      hint: "use the type field of a problem document as the path",
    });
  const { type, title, kafka_code, kafka_error, retriable, status } = kafkaProblem(error.name, error.message);
  return { type, title, about: error.message, kafka_code, kafka_error, retriable, status };
}
