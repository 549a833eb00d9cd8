/**
 * Settings of Kafka's Connect runtime that select or route data and are not implemented (CN29). They are checked when a
 * connector is created or changed, so stored connectors keep running.
 */
import type { Settings } from "../cluster/connector-table.ts";
import type { SettingFault } from "../plugin/connector.ts";

interface BrokerAddress {
  readonly host: string;
  readonly kafkaPort: number;
}

interface Rule {
  readonly name: RegExp;
  readonly fix: string;
  /** Values that describe what the worker does anyway. */
  readonly accepts?: (value: string, brokers: readonly BrokerAddress[]) => boolean;
}

const override = (names: string) => new RegExp(String.raw`^(?:producer|consumer|admin)\.override\.(?:${names})$`);

const RULES: readonly Rule[] = [
  {
    name: override(String.raw`bootstrap\.servers`),
    fix: "connectors use the worker's cluster; start a worker for the other cluster",
    accepts: (value, brokers) =>
      brokers.some(({ host, kafkaPort }) =>
        value
          .split(",")
          .map(addressKey)
          .includes(addressKey(`${host}:${kafkaPort}`)),
      ),
  },
  {
    name: override(String.raw`sasl\.jaas\.config|ssl\.keystore\.(?:location|key)`),
    fix: "connectors use the worker's credentials; start a worker with these credentials",
  },
  { name: override(String.raw`interceptor\.classes`), fix: "Java interceptors cannot run; use a transform" },
  {
    name: override(String.raw`(?:key|value)\.(?:de)?serializer`),
    fix: "use key.converter and value.converter",
    accepts: (value) => /ByteArray(?:Des|S)erializer$/.test(value),
  },
  {
    name: override(String.raw`partitioner\.(?:class|ignore\.keys)`),
    fix: "records are partitioned by the hash of their key",
    accepts: (value) => /^false$|\.DefaultPartitioner$/i.test(value),
  },
  {
    name: override(String.raw`exclude\.internal\.topics`),
    fix: "topics.regex never matches internal topics; list them in topics",
    accepts: (value) => /^true$/i.test(value),
  },
  {
    name: /^offsets\.storage\.topic$/,
    fix: "offsets are stored in the worker's offset.storage.topic",
  },
  {
    name: /^transaction\.boundary$/,
    fix: "transactions always end between two polls; use poll",
    accepts: (value) => /^poll$/i.test(value),
  },
];

/** Whether `overrideErrors` judges this setting. */
export function isCheckedOverride(setting: string): boolean {
  return RULES.some(({ name }) => name.test(setting));
}

export function overrideErrors(settings: Settings, brokers: readonly BrokerAddress[]): SettingFault[] {
  return [...settings].flatMap(([setting, text]) => {
    const value = text.trim();
    const rule = RULES.find(({ name }) => name.test(setting));
    if (rule === undefined || value === "" || rule.accepts?.(value, brokers) === true) return [];
    return [{ setting, message: `${setting} is not supported: ${rule.fix}` }];
  });
}

function addressKey(address: string): string {
  const plain = address.trim().toLowerCase();
  return plain.replace(/^\w+:\/\//, "").replace(/^(?:127\.0\.0\.1|\[?::1\]?)(?=:\d+$)/, "localhost");
}
