<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.tempo</groupId>
    <artifactId>tempo</artifactId>
    <version>0.13.0</version>
  </parent>
  <artifactId>tempo-distributor</artifactId>

  <dependencies>
    <dependency><groupId>io.tempo</groupId><artifactId>tempo-core-runtime</artifactId></dependency>
    <dependency><groupId>io.tempo</groupId><artifactId>tempo-core-kafka</artifactId></dependency>
    <dependency><groupId>com.linecorp.armeria</groupId><artifactId>armeria-grpc-protocol</artifactId></dependency>
    <dependency><groupId>org.apache.thrift</groupId><artifactId>libthrift</artifactId></dependency>
  </dependencies>


  <profiles>
    <profile>
      <id>tests</id>
      <activation><property><name>!maven.test.skip</name></property></activation>
      <dependencies>
        <dependency><groupId>io.tempo</groupId><artifactId>tempo-core-model</artifactId><type>test-jar</type><scope>test</scope></dependency>
        <dependency><groupId>io.tempo</groupId><artifactId>tempo-core-storage</artifactId><type>test-jar</type><scope>test</scope></dependency>
        <dependency><groupId>io.tempo</groupId><artifactId>tempo-core-runtime</artifactId><type>test-jar</type><scope>test</scope></dependency>
        <dependency><groupId>io.opentelemetry</groupId><artifactId>opentelemetry-sdk</artifactId><scope>test</scope></dependency>
        <dependency><groupId>io.opentelemetry</groupId><artifactId>opentelemetry-exporter-otlp</artifactId><scope>test</scope></dependency>
        <dependency><groupId>io.zipkin.zipkin2</groupId><artifactId>zipkin</artifactId><version>${version.zipkin}</version><scope>test</scope></dependency>
        <dependency><groupId>io.zipkin.brave</groupId><artifactId>brave</artifactId><version>${version.brave}</version><scope>test</scope></dependency>
        <dependency><groupId>io.zipkin.reporter2</groupId><artifactId>zipkin-reporter-brave</artifactId><version>${version.zipkin-reporter}</version><scope>test</scope></dependency>
        <dependency><groupId>io.zipkin.reporter2</groupId><artifactId>zipkin-sender-urlconnection</artifactId><version>${version.zipkin-reporter}</version><scope>test</scope></dependency>
        <dependency>
          <groupId>io.jaegertracing</groupId><artifactId>jaeger-thrift</artifactId><version>${version.jaeger-client}</version><scope>test</scope>
          <!-- The OpenTelemetry exporter brings a newer one. -->
          <exclusions><exclusion><groupId>com.squareup.okhttp3</groupId><artifactId>okhttp</artifactId></exclusion></exclusions>
        </dependency>
        <dependency><groupId>io.jaegertracing</groupId><artifactId>jaeger-core</artifactId><version>${version.jaeger-client}</version><scope>test</scope></dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
