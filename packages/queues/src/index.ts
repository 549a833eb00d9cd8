/** Job queues over share groups. */
export { totalOf } from "./admin/describe.ts";
export type * from "./backend.ts";
export type { DeadLetter } from "./dead-letters/headers.ts";
export { listDeadJobs } from "./dead-letters/list.ts";
export { discardDeadJob, retryDeadJob } from "./dead-letters/one-job.ts";
export { unknownDeadJob } from "./dead-letters/problems.ts";
export { redriveDeadJobs } from "./dead-letters/redrive.ts";
export { type LetterPosition, previewResend, resendLetters } from "./dead-letters/resend.ts";
export { JobReserve, type ReservableQueues } from "./job-reserve.ts";
export { checkCount, unknownQueue } from "./problems.ts";
export { Queues } from "./queues.ts";
