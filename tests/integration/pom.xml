<?xml version="1.0" encoding="UTF-8"?>
<!--
  Tests with running servers: Kafka, S3, the API, clusters and killed processes.
-->
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.tempo</groupId>
    <artifactId>tempo</artifactId>
    <version>0.13.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>integration-tests</artifactId>

  <properties>
    <!-- Many of these tests wait for other processes. -->
    <tempo.test.parallelism>4</tempo.test.parallelism>
    <!-- The collector of a server; the heap is larger because several servers share it. -->
    <tempo.test.heap>-Xmx2g -XX:+UseParallelGC</tempo.test.heap>
    <skipTests>${tempo.skipServerTests}</skipTests>
  </properties>

  <dependencies>
    <dependency><groupId>io.tempo</groupId><artifactId>tempo-app</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.tempo</groupId><artifactId>tempo-app</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>io.tempo</groupId><artifactId>tempo-core-model</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>io.tempo</groupId><artifactId>tempo-core-storage</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>io.tempo</groupId><artifactId>tempo-core-traceql</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>io.tempo</groupId><artifactId>tempo-core-runtime</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>io.tempo</groupId><artifactId>tempo-core-kafka</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>io.tempo</groupId><artifactId>tempo-core-cloud</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>io.tempo</groupId><artifactId>tempo-distributor</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>io.tempo</groupId><artifactId>tempo-livestore</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>io.tempo</groupId><artifactId>tempo-blockbuilder</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>io.tempo</groupId><artifactId>tempo-querier-engine</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>io.tempo</groupId><artifactId>tempo-querier-diagnosis</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>io.tempo</groupId><artifactId>tempo-metricsgen</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>io.tempo</groupId><artifactId>tempo-backend</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>io.tempo</groupId><artifactId>benchmarks</artifactId><version>${project.version}</version><scope>test</scope></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka_2.13</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.testcontainers</groupId><artifactId>testcontainers</artifactId><scope>test</scope></dependency>
    <dependency>
      <groupId>io.grpc</groupId><artifactId>grpc-okhttp</artifactId><scope>test</scope>
      <!-- OpenTelemetry's exporter needs the newer one that it brings. -->
      <exclusions><exclusion><groupId>com.squareup.okio</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
    <dependency><groupId>io.opentelemetry</groupId><artifactId>opentelemetry-sdk</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.opentelemetry</groupId><artifactId>opentelemetry-exporter-otlp</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.duckdb</groupId><artifactId>duckdb_jdbc</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-compiler-plugin</artifactId>
        <configuration>
          <!-- There are no classes besides the tests. -->
          <compilerArgs combine.children="append"><arg>-Xlint:-path</arg></compilerArgs>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
