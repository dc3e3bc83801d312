<!-- The libraries of Payments.java. -->
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>firedrill</groupId>
  <artifactId>payments</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <dependencies>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-starter-web</artifactId>
      <version>4.2.0</version>
    </dependency>
  </dependencies>
</project>
