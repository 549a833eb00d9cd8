import { type FlowInput, QueueReads } from "@vitrine/monitoring";
import type { FastifyRequest } from "fastify";

/** Collects the graph's input from the state that the server already has, as the request's caller may see it. */
export async function readFlow(
  { engine, context, live }: FastifyRequest,
  queues = new QueueReads(),
): Promise<FlowInput> {
  const [pipeline, { problems, omitted }] = await Promise.all([context.pipeline.read(engine), live.problems()]);
  const isLocal = engine.selfId !== null && engine.brokers().some(({ id }) => id !== engine.selfId);
  return {
    ...live.traffic(),
    topics: new Map(Array.from(engine.topics(), ({ name, partitions }) => [name, partitions.length])),
    pipeline,
    queueReads: queues.of(pipeline),
    subscribers: context.tails.all.subscribers.report(performance.now()),
    problems,
    omittedProblems: problems.reduce((sum, problem) => sum + problem.symptoms_omitted, omitted),
    seesCluster: engine.visibility?.seesCluster !== false,
    coverage: engine.kind === "attached" ? "attached" : isLocal ? "broker" : "cluster",
  };
}
