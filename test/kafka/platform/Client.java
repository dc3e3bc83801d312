// Apache's own client and tools in one JVM, as starting one takes seconds. Each line of input is a JSON request, and
// gets one line of output. client.ts describes them.
import com.fasterxml.jackson.databind.*;
import java.io.*;
import java.lang.reflect.InvocationTargetException;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.*;
import org.apache.kafka.common.utils.internals.Exit;

public class Client {
  static final ObjectMapper json = new ObjectMapper();
  static final Map<String, Callable<Object>> running = new ConcurrentHashMap<>();
  static String brokers;
  static Admin admin;

  public static void main(String[] args) throws Exception {
    brokers = args[0];
    admin = Admin.create(settings(Map.of("default.api.timeout.ms", 30_000, "request.timeout.ms", 5_000)));
    var out = System.out;
    new BufferedReader(new InputStreamReader(System.in)).lines()
        .forEach(line -> new Thread(() -> out.println(respond(line))).start());
    Runtime.getRuntime().halt(0);
  }

  static JsonNode respond(String line) {
    var response = json.createObjectNode();
    try {
      var request = json.readTree(line);
      response.set("id", request.get("id"));
      response.set("result", json.valueToTree(handle(request)));
    } catch (Throwable error) {
      response.put("error", error.toString());
    }
    return response;
  }

  static Object handle(JsonNode request) throws Exception {
    var topic = request.path("topic").asText();
    return switch (request.get("op").asText()) {
      case "tool" -> tool(request.get("name").asText(), json.treeToValue(request.get("args"), String[].class));
      case "state" -> state();
      case "clear" -> clear();
      case "read" -> read(topic);
      case "produce" -> produce(topic, request.get("everyMs").asLong());
      case "stop" -> running.remove(request.get("producer").asText()).call();
      default -> throw new IllegalArgumentException(request.toString());
    };
  }

  static Map<String, Object> settings(Map<String, Object> own) {
    var all = new HashMap<String, Object>(Map.of(
        "bootstrap.servers", brokers,
        "enable.metrics.push", false,
        "request.timeout.ms", 2_000,
        "retry.backoff.max.ms", 200,
        "reconnect.backoff.max.ms", 200,
        "socket.connection.setup.timeout.ms", 2_000,
        "socket.connection.setup.timeout.max.ms", 2_000));
    all.putAll(own);
    return all;
  }

  static synchronized String tool(String name, String[] args) throws Exception {
    var output = new ByteArrayOutputStream();
    System.setOut(new PrintStream(output, true));
    System.setErr(System.out);
    var exitCode = new CompletableFuture<Integer>();
    Exit.setExitProcedure((code, message) -> {
      exitCode.complete(code);
      if (code != 0) throw new IllegalStateException(message);
    });
    try {
      Class.forName("org.apache.kafka.tools." + name).getMethod("main", String[].class).invoke(null, (Object) args);
    } catch (InvocationTargetException error) {
      throw new IOException(name + ": " + output + error.getCause());
    }
    if (exitCode.getNow(0) != 0) throw new IOException(name + ": " + output);
    return output.toString();
  }

  static List<String> hosts(Collection<Node> nodes) {
    return nodes.stream().map(node -> "m" + node.id()).sorted().toList();
  }

  static Object state() throws Exception {
    var names = admin.listTopics(new ListTopicsOptions().listInternal(true)).names().get();
    var partitions = new ArrayList<Object>();
    for (var topic : admin.describeTopics(names).allTopicNames().get().values())
      for (var one : topic.partitions())
        partitions.add(Map.of(
            "topic", topic.name(),
            "partition", one.partition(),
            "leader", one.leader() == null || one.leader().id() < 0 ? "none" : "m" + one.leader().id(),
            "replicas", hosts(one.replicas()),
            "inSync", hosts(one.isr())));
    return Map.of("brokers", hosts(admin.describeCluster().nodes().get()), "partitions", partitions);
  }

  static Object clear() throws Exception {
    for (var producer : running.keySet()) running.remove(producer).call();
    admin.deleteTopics(admin.listTopics().names().get()).all().get();
    admin.deleteAcls(List.of(AclBindingFilter.ANY)).all().get();
    for (var id : List.of("", "1", "2", "3")) {
      var broker = new ConfigResource(ConfigResource.Type.BROKER, id);
      var deletions = List.of("leader", "follower").stream()
          .map(side -> new ConfigEntry(side + ".replication.throttled.rate", null))
          .map(entry -> new AlterConfigOp(entry, AlterConfigOp.OpType.DELETE));
      admin.incrementalAlterConfigs(Map.of(broker, deletions.toList())).all().get();
    }
    return true;
  }

  static Object read(String topic) throws Exception {
    var own = settings(Map.of("isolation.level", "read_committed", "fetch.max.wait.ms", 100));
    try (var consumer = new KafkaConsumer<>(own, new StringDeserializer(), new StringDeserializer())) {
      var partitions = consumer.partitionsFor(topic).stream().map(one -> new TopicPartition(topic, one.partition())).toList();
      consumer.assign(partitions);
      consumer.seekToBeginning(partitions);
      var ends = consumer.endOffsets(partitions);
      var events = new ArrayList<Object>();
      var deadline = System.currentTimeMillis() + 60_000;
      while (partitions.stream().anyMatch(one -> consumer.position(one) < ends.get(one))) {
        if (System.currentTimeMillis() > deadline) throw new TimeoutException("reading " + topic);
        for (var event : consumer.poll(Duration.ofMillis(200)))
          events.add(Map.of(
              "partition", event.partition(),
              "offset", event.offset(),
              "key", Objects.toString(event.key(), ""),
              "text", Objects.toString(event.value(), "")));
      }
      return events;
    }
  }

  static String produce(String topic, long everyMs) {
    var name = "witness-" + UUID.randomUUID();
    var own = settings(Map.of(
        "acks", "all",
        "enable.idempotence", false,
        "retries", 0,
        "linger.ms", 0,
        "delivery.timeout.ms", 2_000,
        "metadata.max.age.ms", 1_000));
    var producer = new KafkaProducer<>(own, new StringSerializer(), new StringSerializer());
    var partitions = producer.partitionsFor(topic);
    var writes = new ConcurrentLinkedQueue<Object>();
    var timer = Executors.newSingleThreadScheduledExecutor();
    timer.scheduleWithFixedDelay(() -> {
      for (var one : partitions) {
        var sentMs = System.currentTimeMillis();
        var text = name + " " + one.partition() + " " + sentMs;
        producer.send(new ProducerRecord<>(topic, one.partition(), text, text), (stored, error) -> writes.add(Map.of(
            "text", text,
            "partition", one.partition(),
            "sentMs", sentMs,
            "answeredMs", System.currentTimeMillis(),
            "outcome", error == null ? "ok" : error.getClass().getSimpleName())));
      }
    }, 0, everyMs, TimeUnit.MILLISECONDS);
    running.put(name, () -> {
      timer.shutdown();
      timer.awaitTermination(1, TimeUnit.MINUTES);
      producer.close(Duration.ofSeconds(10));
      return writes;
    });
    return name;
  }
}
