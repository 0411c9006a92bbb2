<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.tempo</groupId>
    <artifactId>tempo-core</artifactId>
    <version>0.13.0</version>
  </parent>
  <artifactId>tempo-core-kafka</artifactId>
  <description>The span log in Kafka</description>

  <dependencies>
    <dependency><groupId>io.tempo</groupId><artifactId>tempo-core-runtime</artifactId></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-clients</artifactId></dependency>
    <dependency><groupId>software.amazon.msk</groupId><artifactId>aws-msk-iam-auth</artifactId></dependency>
    <dependency><groupId>software.amazon.awssdk</groupId><artifactId>auth</artifactId></dependency>
    <!-- Kafka's clients need it to read records that other producers packed with Snappy; named here for its version. -->
    <dependency><groupId>org.xerial.snappy</groupId><artifactId>snappy-java</artifactId><scope>runtime</scope></dependency>
  </dependencies>

  <profiles>
    <profile>
      <id>tests</id>
      <activation><property><name>!maven.test.skip</name></property></activation>
      <dependencies>
        <dependency><groupId>io.tempo</groupId><artifactId>tempo-core-model</artifactId><type>test-jar</type><scope>test</scope></dependency>
        <dependency><groupId>io.tempo</groupId><artifactId>tempo-core-config</artifactId><type>test-jar</type><scope>test</scope></dependency>
        <dependency><groupId>io.tempo</groupId><artifactId>tempo-core-runtime</artifactId><type>test-jar</type><scope>test</scope></dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
