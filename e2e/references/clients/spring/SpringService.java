package forwarding;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.KafkaTemplate;

/** See forwarding-services.ts. */
@SpringBootApplication
public class SpringService {
  static String name;
  @Autowired KafkaTemplate<String, String> template;

  public static void main(String[] args) {
    name = args[1];
    SpringApplication.run(SpringService.class, "--spring.kafka.bootstrap-servers=" + args[0],
        "--spring.kafka.consumer.group-id=" + name, "--logging.level.root=warn", "--spring.main.banner-mode=off");
  }

  @KafkaListener(topics = "in")
  void forward(String value) {
    System.out.println("read " + value);
    template.send("out", name + " " + value);
  }
}
