import java.util.HexFormat;
import java.util.Scanner;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.Serializer;
import org.apache.kafka.streams.kstream.SessionWindowedSerializer;
import org.apache.kafka.streams.kstream.TimeWindowedSerializer;
import org.apache.kafka.streams.kstream.Windowed;
import org.apache.kafka.streams.kstream.internals.SessionWindow;
import org.apache.kafka.streams.kstream.internals.TimeWindow;

/** For each line "TYPE START END VALUE", prints Kafka's bytes of the value, with a time window, and with a session. */
public class KeyBytes {
  public static void main(String[] args) {
    for (Scanner input = new Scanner(System.in, "UTF-8"); input.hasNextLine(); ) {
      String[] words = input.nextLine().split(" ", 4);
      long start = Long.parseLong(words[1]);
      long end = Long.parseLong(words[2]);
      switch (words[0]) {
        case "INTEGER" -> print(Serdes.Integer().serializer(), Integer.valueOf(words[3]), start, end);
        case "BIGINT" -> print(Serdes.Long().serializer(), Long.valueOf(words[3]), start, end);
        case "DOUBLE" -> print(Serdes.Double().serializer(), Double.valueOf(words[3]), start, end);
        default -> print(Serdes.String().serializer(), words[3], start, end);
      }
    }
  }

  static <T> void print(Serializer<T> inner, T key, long start, long end) {
    byte[] plain = inner.serialize("t", key);
    byte[] timed = new TimeWindowedSerializer<>(inner).serialize("t", new Windowed<>(key, new TimeWindow(start, end)));
    byte[] session =
        new SessionWindowedSerializer<>(inner).serialize("t", new Windowed<>(key, new SessionWindow(start, end)));
    HexFormat hex = HexFormat.of();
    System.out.println(hex.formatHex(plain) + "," + hex.formatHex(timed) + "," + hex.formatHex(session));
  }
}
