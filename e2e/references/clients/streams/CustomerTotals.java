import java.time.Duration;
import java.util.Properties;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.Topology;
import org.apache.kafka.streams.kstream.*;
import org.apache.kafka.streams.processor.StateRestoreListener;

/**
 * A Kafka Streams application: CustomerTotals BOOTSTRAP_SERVERS APPLICATION_ID STATE_DIR [HANG_AT_ORDER]. It joins
 * orders with their payments, sums the payments of each customer, and joins the sums with the customers' names.
 * Its topics start with the application id. It closes when its standard input ends.
 */
public class CustomerTotals {
  static Topology topology(String id, String hangAtOrder) {
    StreamsBuilder builder = new StreamsBuilder();
    KStream<String, String> paid = builder.<String, String>stream(id + "-in").join(
        builder.<String, String>stream(id + "-payments"),
        (customer, amount) -> customer + " " + amount,
        JoinWindows.ofTimeDifferenceAndGrace(Duration.ofHours(1), Duration.ofHours(1)),
        StreamJoined.as("payments"));
    paid.to(id + "-paid");
    // Runs after the sink above, so the open transaction contains this order.
    paid.foreach((order, payment) -> {
      while (order.equals(hangAtOrder)) LockSupport.park();
    });
    KTable<String, String> names = builder.table(id + "-customers", Materialized.as("names"));
    paid.groupBy((order, payment) -> payment.split(" ")[0], Grouped.as("by-customer"))
        .aggregate(() -> "0 0", CustomerTotals::add, Materialized.as("totals"))
        .join(names, (total, name) -> name + " " + total)
        .toStream()
        .to(id + "-out");
    return builder.build();
  }

  /** A total is "COUNT SUM". */
  static String add(String customer, String payment, String total) {
    String[] fields = total.split(" ");
    return (Long.parseLong(fields[0]) + 1) + " " + (Long.parseLong(fields[1]) + Long.parseLong(payment.split(" ")[1]));
  }

  static class RestorePrinter implements StateRestoreListener {
    public void onRestoreStart(TopicPartition changelog, String store, long startOffset, long endOffset) {}

    public void onBatchRestored(TopicPartition changelog, String store, long endOffset, long count) {}

    public void onRestoreEnd(TopicPartition changelog, String store, long count) {
      if (count > 0) System.out.println("restored " + store);
    }
  }

  public static void main(String[] args) throws Exception {
    Properties settings = new Properties();
    settings.put("bootstrap.servers", args[0]);
    settings.put("application.id", args[1]);
    settings.put("state.dir", args[2]);
    settings.put("processing.guarantee", "exactly_once_v2");
    settings.put("replication.factor", 3);
    settings.put("default.key.serde", Serdes.StringSerde.class);
    settings.put("default.value.serde", Serdes.StringSerde.class);
    // The next instance waits this long for the tasks of a killed one.
    settings.put("session.timeout.ms", 10_000);
    KafkaStreams streams = new KafkaStreams(topology(args[1], args.length > 3 ? args[3] : null), settings);
    streams.setGlobalStateRestoreListener(new RestorePrinter());
    streams.start();
    while (System.in.read() != -1) {}
    boolean wasRunning = streams.state().isRunningOrRebalancing();
    System.exit(streams.close(Duration.ofMinutes(1)) && wasRunning ? 0 : 1);
  }
}
