import com.fasterxml.jackson.databind.ObjectMapper;
import java.util.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * A benchmark load in which one producer runs sequential transactions: java -cp lib/*:classes TransactionLoad
 * BOOTSTRAP_SERVERS TOPIC PARTITIONS TRANSACTIONS RECORDS RECORD_BYTES WARM_UP. Prints {elapsedMs, latenciesUs},
 * measured from beginTransaction to the end of commitTransaction. Warm-up transactions are written to the same topic
 * but are not measured.
 */
public class TransactionLoad {
  public static void main(String[] args) throws Exception {
    String topic = args[1];
    int[] numbers = Arrays.stream(args).skip(2).mapToInt(Integer::parseInt).toArray();
    int partitions = numbers[0], transactions = numbers[1], records = numbers[2], warmUp = numbers[4];
    byte[] value = new byte[numbers[3]];
    Properties settings = new Properties();
    settings.put("bootstrap.servers", args[0]);
    settings.put("transactional.id", "load-" + topic);
    List<Long> latencies = new ArrayList<>();
    long startedNs = 0;
    try (KafkaProducer<byte[], byte[]> producer =
        new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
      producer.initTransactions();
      for (int i = -warmUp; i < transactions; i++) {
        long beganNs = System.nanoTime();
        if (i == 0) startedNs = beganNs;
        producer.beginTransaction();
        for (int at = 0; at < records; at++) producer.send(new ProducerRecord<>(topic, at % partitions, null, value));
        producer.commitTransaction();
        if (i >= 0) latencies.add((System.nanoTime() - beganNs) / 1000);
      }
      long elapsedMs = (System.nanoTime() - startedNs) / 1_000_000;
      System.out.println(new ObjectMapper().writeValueAsString(Map.of("elapsedMs", elapsedMs, "latenciesUs", latencies)));
    }
  }
}
