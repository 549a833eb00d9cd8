import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.Arrays;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serde;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.Topology;
import org.apache.kafka.streams.kstream.*;

/** The Java side of `pnpm bench streams`. It has the topologies and the commands of application.ts. */
public class StreamsBench {
  private static final Serde<String> STRING = Serdes.String();
  private static final Serde<Long> LONG = Serdes.Long();

  public static void main(String[] args) throws Exception {
    BufferedReader commands = new BufferedReader(new InputStreamReader(System.in));
    for (String line; (line = commands.readLine()) != null; ) {
      String id = line;
      Properties config = new Properties();
      config.put("application.id", id);
      config.put("bootstrap.servers", args[1]);
      config.put("state.dir", args[2]);
      config.put("processing.guarantee", "exactly_once_v2");
      config.put("commit.interval.ms", args[3]);
      try (KafkaStreams app = new KafkaStreams(topology(args[0], id + "-out"), config)) {
        app.setStateListener((state, previous) -> System.out.println(state + " " + id));
        app.start();
        commands.readLine();
      }
      System.out.println("closed " + id);
    }
  }

  private static Topology topology(String name, String output) {
    StreamsBuilder builder = new StreamsBuilder();
    Consumed<String, String> text = Consumed.with(STRING, STRING);
    switch (name) {
      case "word-count" -> builder.stream("lines", text)
          .flatMapValues(line -> Arrays.asList(line.split(" ")))
          .groupBy((key, word) -> word, Grouped.with(STRING, STRING))
          .count()
          .toStream()
          .to(output, Produced.with(STRING, LONG));
      case "window" -> builder.stream("amounts", Consumed.with(STRING, LONG))
          .groupByKey()
          .windowedBy(TimeWindows.ofSizeAndGrace(Duration.ofSeconds(60), Duration.ofSeconds(10)))
          .reduce(Long::sum)
          .toStream()
          .to(output, Produced.with(WindowedSerdes.timeWindowedSerdeFrom(String.class, 60_000), LONG));
      case "stream-join" -> builder.stream("orders", text)
          .join(
              builder.stream("payments", text),
              (order, payment) -> order + payment,
              JoinWindows.ofTimeDifferenceAndGrace(Duration.ofSeconds(10), Duration.ofSeconds(10)),
              StreamJoined.with(STRING, STRING, STRING))
          .to(output, Produced.with(STRING, STRING));
      default -> throw new IllegalArgumentException("unknown topology " + name);
    }
    return builder.build();
  }
}
