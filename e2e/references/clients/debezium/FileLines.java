import java.io.File;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.apache.kafka.connect.file.FileStreamSourceTask;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.source.SourceTaskContext;
import org.apache.kafka.connect.storage.OffsetStorageReader;

/** Prints "FILE BASE64" for each line that FileStreamSourceTask reads from a directory's files, up to the line END. */
public class FileLines {
  public static void main(String[] args) throws Exception {
    ClassLoader loader = FileLines.class.getClassLoader();
    Object noOffsets = Proxy.newProxyInstance(loader, new Class<?>[] {OffsetStorageReader.class}, (proxy, method, given) -> null);
    Object context = Proxy.newProxyInstance(loader, new Class<?>[] {SourceTaskContext.class}, (proxy, method, given) -> noOffsets);
    StringBuilder out = new StringBuilder();
    for (File file : new File(args[0]).listFiles()) {
      FileStreamSourceTask task = new FileStreamSourceTask();
      task.initialize((SourceTaskContext) context);
      task.start(Map.of("file", file.getPath(), "topic", "lines", "batch.size", "100000"));
      for (boolean ended = false; !ended; ) {
        List<SourceRecord> records = task.poll();
        for (SourceRecord record : records == null ? List.<SourceRecord>of() : records) {
          String line = (String) record.value();
          out.append(file.getName()).append(' ').append(Base64.getEncoder().encodeToString(line.getBytes(StandardCharsets.UTF_8))).append('\n');
          ended |= line.equals("END");
        }
      }
      task.stop();
    }
    System.out.print(out);
  }
}
