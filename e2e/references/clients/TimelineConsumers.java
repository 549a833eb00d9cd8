import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.SerializationException;
import org.apache.kafka.common.serialization.Deserializer;
import org.apache.kafka.common.serialization.StringDeserializer;

/** Java consumers that follow commands; e2e/tools/timelines/client-host.ts describes them. */
public class TimelineConsumers {
  public static void main(String[] args) throws Exception {
    var stops = new HashMap<String, CountDownLatch>();
    var input = new BufferedReader(new InputStreamReader(System.in));
    System.out.println("ready");
    for (String line; (line = input.readLine()) != null; ) {
      String[] words = line.split(" ");
      if (words[0].equals("stop")) {
        stops.remove(words[1]).countDown();
        continue;
      }
      var options = new HashMap<String, String>();
      for (int i = 2; i < words.length; i++) options.put(words[i].split("=")[0], words[i].split("=")[1]);
      var stop = new CountDownLatch(1);
      stops.put(words[1], stop);
      new Thread(() -> {
        try {
          consume(args[0], options, stop);
        } catch (InterruptedException | SerializationException error) {
          // The application ends, as after any uncaught exception.
        }
        System.out.println("ended " + words[1]);
      }).start();
    }
    Runtime.getRuntime().halt(0);
  }

  static void consume(String servers, Map<String, String> options, CountDownLatch stop) throws InterruptedException {
    var settings = new HashMap<String, Object>(Map.of("bootstrap.servers", servers));
    for (var key : options.keySet()) if (key.contains(".")) settings.put(key, options.get(key));
    Deserializer<String> values = (topic, bytes) -> {
      String value = new String(bytes);
      if (value.equals("poison") && options.get("poison").equals("close")) throw new SerializationException(value);
      return value;
    };
    try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), values)) {
      if (options.containsKey("assign")) consumer.assign(List.of(new TopicPartition(options.get("topic"), 0)));
      else consumer.subscribe(List.of(options.get("topic")));
      while (stop.getCount() > 0)
        for (var record : consumer.poll(Duration.ofSeconds(1))) {
          if (record.value().equals("poison")) stop.await();
          Thread.sleep(Long.parseLong(options.getOrDefault("work", "0")));
        }
    }
  }
}
