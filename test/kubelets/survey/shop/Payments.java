package shop;

import java.util.concurrent.ThreadLocalRandom;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;

/** The request handlers of the shop's Spring Boot service. */
@SpringBootApplication(proxyBeanMethods = false)
@RestController
public class Payments {
  public static void main(String[] args) {
    SpringApplication.run(Payments.class, args);
  }

  @GetMapping("/healthz")
  String health() {
    return "ok\n";
  }

  @RequestMapping("/payments")
  String pay() throws InterruptedException {
    Thread.sleep(ThreadLocalRandom.current().nextInt(100, 300));
    return "paid\n";
  }
}
