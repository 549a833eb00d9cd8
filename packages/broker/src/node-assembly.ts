/**
 * Builds the components of a node, and routes ticks, disk and peer events and metadata changes between them.
 *
 * The node's roles determine its components. Every node follows the metadata log. A controller votes and may lead that
 * log. A broker registers, hosts partitions and serves clients. A node without roles (the gateway) only follows.
 */
import { ContainedErrors, type FaultPoint, invariant, type NodeId } from "@vitrine/core";
import { effectiveBrokerValue, type MetadataDelta } from "@vitrine/metadata";
import { AccessControl } from "./authorization/access-control.ts";
import { ActiveController } from "./controller/active-controller.ts";
import type { BrokerOptions } from "./broker-options.ts";
import type { BrokerPart } from "./runtime/broker-part.ts";
import { brokerRuntime } from "./runtime/broker-runtime.ts";
import { ColdReads } from "./log/cold-reads.ts";
import type { BrokerConfig } from "./config/config.ts";
import { ControllerChannel } from "./controller/controller-channel.ts";
import { DeadBrokers } from "./controller/dead-brokers.ts";
import { DiskHealth } from "./disk-health/disk-health.ts";
import { FaultGate } from "./faults/fault-gate.ts";
import { NodeFaults } from "./faults/node-faults.ts";
import { HostFitness } from "./fitness/host-fitness.ts";
import { Standby } from "./fitness/standby.ts";
import { TOPICS_KEY } from "./handlers/03-metadata.ts";
import { recheckFetches } from "./handlers/fetch-access.ts";
import { IsrChannel } from "./replicas/isr-channel.ts";
import { Lifecycle } from "./controller/lifecycle.ts";
import { HiddenValues } from "./log/hidden-values.ts";
import { LogCleaner } from "./log/log-cleaner.ts";
import { LineageGuard } from "./quorum/lineage-guard.ts";
import { MetadataLog } from "./quorum/metadata-log.ts";
import { MetadataRepair } from "./quorum/metadata-repair.ts";
import { EventListeners } from "./runtime/event-listeners.ts";
import { Observer } from "./observability/observer.ts";
import { PartTicker } from "./runtime/part-ticker.ts";
import { DiscardReporter } from "./replicas/discard-reporter.ts";
import { PartitionEffects } from "./replicas/partition-effects.ts";
import { partitionLogKey, Partitions } from "./replicas/partitions.ts";
import { peerEndpoints } from "./config/peer-endpoints.ts";
import type { PeerEvent } from "./ports.ts";
import { Quorum } from "./quorum/quorum.ts";
import { ConnectionQuotas } from "./quotas/connection-quotas.ts";
import { ReplicaReporter } from "./repair/replica-reporter.ts";
import { ReplicaFetcher } from "./replicas/replica-fetcher.ts";
import type { BrokerParts } from "./requests/request.ts";
import { routeLogEvent } from "./log/route-log-event.ts";
import { Retention } from "./log/retention.ts";
import type { Runtime } from "./runtime/runtime.ts";
import { servingParts } from "./serving-parts.ts";
import { readSettings, type BrokerSettings, settingWarnings } from "./config/settings.ts";
import { StartupGate } from "./requests/startup-gate.ts";
import { Traffic } from "./observability/traffic.ts";
import { TurnLoop } from "./runtime/turn.ts";
import { RecordTraces } from "./write-stages/record-traces.ts";
import { WriteStages } from "./write-stages/write-stages.ts";

export class NodeAssembly {
  readonly config: BrokerConfig;
  readonly settings: BrokerSettings;
  readonly traffic = new Traffic();
  readonly writeStages: WriteStages;
  readonly errors: ContainedErrors;
  readonly connections: ConnectionQuotas;
  readonly observer: Observer;
  readonly disk: DiskHealth;
  readonly fitness: HostFitness;
  readonly faults: FaultPoint;
  readonly #options: BrokerOptions;
  readonly #traces: RecordTraces;
  readonly runtime: Runtime;
  readonly loop: TurnLoop;
  readonly #reads = new ColdReads((log) => this.#options.store.logs.has(log.descriptor.key));
  readonly metadata: MetadataLog;
  readonly guard: LineageGuard;
  readonly quorum: Quorum;
  readonly metadataRepair: MetadataRepair;
  readonly discards: DiscardReporter;
  readonly active: ActiveController | null;
  readonly channel: ControllerChannel;
  readonly partitions: Partitions;
  readonly lifecycle: Lifecycle | null;
  readonly #isr: IsrChannel;
  readonly #effects: PartitionEffects;
  readonly #retention: Retention;
  readonly cleaner: LogCleaner;
  readonly parts: BrokerParts;
  readonly startup: StartupGate;
  readonly faultGate: FaultGate;
  /** In the order in which they receive ticks and metadata changes. */
  readonly #partList: readonly BrokerPart[];
  readonly #ticker: PartTicker;
  readonly changes: EventListeners<MetadataDelta>;
  readonly leaders: EventListeners<void>;
  readonly #deadBrokers: DeadBrokers;
  #started = false;
  #onStopped: (() => void) | null = null;

  constructor(options: BrokerOptions) {
    this.#options = options;
    this.config = options.config;
    this.settings = readSettings(options.config);
    this.#traces = new RecordTraces(() => options.clock.nowMs());
    this.writeStages = new WriteStages(() => options.clock.nowMs(), this.#traces);
    this.errors = new ContainedErrors({
      nowMs: () => options.clock.nowMs(),
      logger: (level, message, fields) => options.logger?.(level, message, fields),
    });
    this.changes = new EventListeners("metadata", this.errors);
    this.leaders = new EventListeners("quorum", this.errors);
    this.loop = new TurnLoop(options, {
      run: (isDataOnly) => this.#run(isDataOnly),
      nextDeadlineMs: () => (this.#started ? this.#ticker.nextDeadlineMs() : Infinity),
      stampMs: () => this.runtime.clockGuard.stampMs(),
      onBroken: (reason) => this.#die(reason),
    });
    const standby = new Standby(options);
    const runtime = brokerRuntime(options, {
      network: standby.network,
      settings: this.settings,
      loop: this.loop,
      reads: this.#reads,
      errors: this.errors,
      touch: (key, isProgress) => this.#touch(key, isProgress),
    });
    this.runtime = runtime;
    const { roles } = this.config;
    this.metadata = new MetadataLog(runtime, {
      onDelta: (delta) => this.#onDelta(delta),
      onAdvanced: () => this.active?.onApplied(),
      onUnreadable: (offset) => this.metadataRepair.onUnreadable(offset),
      recordsPerTurn: options.metadataRecordsPerTurn,
    });
    this.guard = new LineageGuard(runtime, this.metadata, {
      recoverCommand: options.recoverCommand ?? "vitrine recover DIR",
      hasQuorum: () => this.hasQuorum(),
      onFatal: (reason) => this.#die(reason),
    });
    this.quorum = new Quorum(runtime, this.guard, options.raftLimits ?? {}, {
      onLeaderChanged: (leaderId, epoch) => this.#onLeaderChanged(leaderId, epoch),
      onLeaderReady: (epoch, epochStartOffset) => this.active?.onLeaderReady(epoch, epochStartOffset),
      onLostLeadership: () => this.active?.onLostLeadership(),
      onHighWatermark: (offset) => this.metadata.advance(offset),
      onSnapshotInstalled: () => this.metadata.loadSnapshot(),
    });
    this.metadataRepair = new MetadataRepair(runtime, this.quorum, this.metadata);
    const image = () => this.metadata.image;
    this.disk = new DiskHealth(runtime, { reads: this.#reads, quorum: this.quorum, loop: this.loop, image });
    this.fitness = new HostFitness(runtime, {
      quorum: this.quorum,
      standby,
      image,
      canLoadCode: options.canLoadCode ?? (() => true),
      onNews: () => this.lifecycle?.heartbeatSoon(),
    });
    this.active = roles.controller
      ? new ActiveController(runtime, this.quorum, this.metadata, (nodes) => this.#deadBrokers.probe(nodes))
      : null;
    this.#deadBrokers = new DeadBrokers(runtime, image, () => this.active);
    const access = new AccessControl(runtime, image);
    const security = { access, scramKeys: options.scramKeys ?? null };
    this.channel = new ControllerChannel(runtime, this.active, () => this.quorum.raft.view().leaderId, security);
    const brokerEpoch = () => this.brokerEpoch;
    this.partitions = new Partitions(runtime, brokerEpoch, options.changesPerTurn);
    const metadata = { image, isCurrent: () => this.#isCurrent(), appliedOffset: () => this.partitions.appliedOffset };
    this.lifecycle = roles.broker
      ? new Lifecycle(runtime, this.channel, metadata, { disk: this.disk, fitness: this.fitness }, () =>
          this.#onDrained(),
        )
      : null;
    this.#isr = new IsrChannel(runtime, this.channel, brokerEpoch);
    this.#retention = new Retention(runtime, this.partitions, () => this.parts.shares.retention);
    const { parts, coordinators, list } = servingParts(
      {
        runtime,
        access,
        quorum: this.quorum,
        channel: this.channel,
        partitions: this.partitions,
        purgatory: this.loop.purgatory,
        lifecycle: this.lifecycle,
        disk: this.disk,
        fitness: this.fitness,
        traffic: this.traffic,
        writeStages: this.writeStages,
        traces: this.#traces,
        image,
        brokerEpoch,
      },
      options,
    );
    this.parts = parts;
    this.cleaner = new LogCleaner(
      runtime,
      this.partitions,
      parts.purgeLimits,
      parts.compactionRequests,
      parts.shares.retention,
      new HiddenValues(parts.calls, image),
    );
    const reporter = new ReplicaReporter({ ...parts, image, brokerEpoch });
    this.discards = new DiscardReporter(runtime, parts.channel, brokerEpoch);
    this.#effects = new PartitionEffects(runtime, {
      discards: this.discards,
      reporter,
      partitions: this.partitions,
      coordinators,
      isr: this.#isr,
      fetcher: new ReplicaFetcher(runtime, this.partitions, brokerEpoch, this.writeStages),
    });
    const node = { brokerId: this.config.nodeId, staticConfigs: this.config.properties };
    this.connections = new ConnectionQuotas(this.settings.quotas.windows, (name) =>
      effectiveBrokerValue(image(), name, node),
    );
    this.connections.update(image().clientQuotas);
    this.startup = new StartupGate(parts, () => {
      this.active?.onCaughtUp();
      parts.producerLimits.onCaughtUp();
      this.leaders.emit();
    });
    this.faultGate = new FaultGate(parts, new NodeFaults(runtime, this.loop.purgatory), this.startup);
    this.faults = this.faultGate.faults.point();
    this.#partList = [
      this.quorum,
      this.active,
      this.fitness,
      this.lifecycle,
      roles.broker ? this.partitions : null,
      ...list,
      parts.shares,
      parts.repairs,
      reporter,
      this.discards,
      this.#retention,
      this.cleaner,
      this.metadata,
      this.metadataRepair,
      this.startup,
      this.faultGate.faults,
      this.disk,
      { tick: () => this.#tickMetadata() },
    ].filter((part) => part !== null);
    this.#ticker = new PartTicker(this.#partList, roles.broker ? [this.partitions, ...list] : list, this.quorum);
    this.observer = new Observer(this.parts, () => options.clock.nowMs());
  }

  get brokerEpoch(): number {
    return this.lifecycle?.brokerEpoch ?? -1;
  }

  start(): void {
    invariant(!this.#started, "a broker can be started only once");
    this.#started = true;
    const { store, network } = this.#options;
    for (const warning of settingWarnings(this.config, this.settings)) this.runtime.logger("warn", warning);
    this.parts.access.warnAboutSettings();
    const onFatal = (reason: string) => this.#die(reason);
    const receivers = { ...this.parts, reads: this.#reads, metadataRepair: this.metadataRepair, onFatal };
    store.onEvent((event) => {
      if (event.type === "committed") this.loop.enqueueData(() => routeLogEvent(event, receivers));
      else this.loop.enqueue(() => routeLogEvent(event, receivers));
    });
    network.onPeerEvent((event) => this.runtime.enqueue(() => this.#onPeerEvent(event)));
    network.setEndpoints(peerEndpoints(this.metadata.image, this.config));
    this.runtime.enqueue(() => {
      this.metadata.loadSnapshot();
      this.quorum.step({ type: "tick" });
      this.metadata.advance(this.quorum.raft.view().highWatermark);
    });
  }

  hasQuorum(): boolean {
    return this.quorum.raft.hasQuorum(this.#options.clock.nowMs());
  }

  stop(timeoutMs: number, onStopped: () => void): void {
    this.runtime.enqueue(() => {
      this.#onStopped = onStopped;
      if (this.lifecycle && this.settings.controlledShutdown) this.lifecycle.drain(this.loop.nowMs + timeoutMs);
      else this.#onDrained();
    });
  }

  #onDrained(): void {
    this.quorum.raft.resign(this.loop.nowMs);
    this.quorum.drain();
    const onStopped = this.#onStopped;
    this.#onStopped = null;
    if (onStopped) this.loop.afterThisTurn(onStopped);
  }

  #run(isDataOnly: boolean): void {
    if (this.#started) this.#ticker.tick(this.loop.nowMs, isDataOnly);
    this.#effects.drain();
  }

  #tickMetadata(): void {
    this.metadata.history.recordQuorum(this.hasQuorum(), () => this.quorum.raft.view().epoch, this.#options.clock);
    const snapshot = this.metadata.takeSnapshot();
    if (snapshot) {
      this.#options.store.saveSnapshot(snapshot);
      this.quorum.raft.snapshotTaken(snapshot);
      this.quorum.drain();
    }
  }

  /** Whether there is a controller, and all metadata that this disk recorded as committed is applied. */
  #isCurrent(): boolean {
    const { leaderId, highWatermark } = this.quorum.raft.view();
    return leaderId >= 0 && this.metadata.position >= highWatermark;
  }

  #touch(key: string, isProgress: boolean): void {
    this.loop.purgatory.touch(key);
    this.parts.sessions.touch(key, isProgress);
    this.observer.mark(key);
    this.#traces.touched();
  }

  #onPeerEvent(event: PeerEvent): void {
    this.quorum.onPeerEvent(event);
    this.#deadBrokers.onPeerEvent(event);
  }

  #onLeaderChanged(leaderId: NodeId, epoch: number): void {
    this.active?.onLeaderChanged(leaderId);
    if (leaderId >= 0) this.runtime.logger("debug", `node ${leaderId} leads the metadata quorum in epoch ${epoch}`);
    this.lifecycle?.onLeaderChanged();
    this.#isr.onLeaderChanged();
    this.leaders.emit();
  }

  #onDelta(delta: MetadataDelta): void {
    if (delta.brokers.length > 0) {
      this.#options.network.setEndpoints(peerEndpoints(this.metadata.image, this.config));
      if (this.active?.isActive)
        this.#deadBrokers.probe(delta.brokers.flatMap(({ after }) => (after ? [after.id] : [])));
    }
    const { traffic, runtime } = this.parts;
    traffic.followMetadata(delta, runtime.config.nodeId, runtime.clock.wallMs());
    for (const part of this.#partList) part.applyDelta?.(delta);
    if (delta.clientQuotasChanged || delta.configs.some(({ resourceType }) => resourceType === "broker"))
      this.errors.run("news", "the connection quota update", () => this.connections.update(delta.after.clientQuotas));
    for (const topic of delta.topicsDeleted) {
      for (const index of topic.partitions.keys()) this.traffic.forget(partitionLogKey(topic.id, index));
      this.traffic.writers.forget(topic.name);
    }
    if (delta.before.acls !== delta.after.acls) recheckFetches(this.parts);
    this.loop.purgatory.touch(TOPICS_KEY);
    this.changes.emit(delta);
  }

  #die(reason: string): void {
    if (this.loop.hasEnded) return;
    this.loop.end();
    this.runtime.logger("error", `the broker is stopping: ${reason}`);
    this.#options.onFatal?.(reason);
  }
}
