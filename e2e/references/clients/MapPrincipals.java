import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import javax.security.auth.x500.X500Principal;
import org.apache.kafka.common.security.ssl.SslPrincipalMapper;

/** Each line of the file has a DER name and mapping rules. Prints the user for each, or "-". All values are hex. */
public class MapPrincipals {
  public static void main(String[] args) throws Exception {
    HexFormat hex = HexFormat.of();
    for (String line : Files.readAllLines(Path.of(args[0]))) {
      String[] fields = line.split(" ");
      String name = new X500Principal(hex.parseHex(fields[0])).getName();
      try {
        String user = SslPrincipalMapper.fromRules(new String(hex.parseHex(fields[1]), UTF_8)).getName(name);
        System.out.println("= " + hex.formatHex(user.getBytes(UTF_8)));
      } catch (java.io.IOException | RuntimeException noUser) {
        System.out.println("= -");
      }
    }
  }
}
