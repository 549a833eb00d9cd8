import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;

/**
 * Reads lines of an error name, a request and its response, in hex. Prints a JSON array for each: that response as Kafka
 * decodes it, and the response with which Kafka itself rejects the request.
 */
public class ErrorResponses {
  public static void main(String[] args) throws Exception {
    var input = new BufferedReader(new InputStreamReader(System.in));
    for (String line = input.readLine(); line != null; line = input.readLine()) {
      var parts = line.split(" ");
      var bytes = ByteBuffer.wrap(HexFormat.of().parseHex(parts[1]));
      var header = RequestHeader.parse(bytes);
      var ours = json(AbstractResponse.parseResponse(ByteBuffer.wrap(HexFormat.of().parseHex(parts[2])), header), header);
      Object kafkas;
      try {
        var request = AbstractRequest.parseRequest(header.apiKey(), header.apiVersion(), new ByteBufferAccessor(bytes));
        kafkas = json(request.request.getErrorResponse(0, Errors.valueOf(parts[0]).exception()), header);
      } catch (Exception error) {
        kafkas = null;
      }
      System.out.println("[" + ours + "," + kafkas + "]");
    }
  }

  private static Object json(AbstractResponse response, RequestHeader header) throws Exception {
    var type = response.data().getClass();
    var write = Class.forName(type.getName() + "JsonConverter").getMethod("write", type, short.class);
    return write.invoke(null, response.data(), header.apiVersion());
  }
}
