<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.tempo</groupId>
    <artifactId>tempo-core</artifactId>
    <version>0.13.0</version>
  </parent>
  <artifactId>tempo-core-storage</artifactId>
  <description>Parquet, blocks, and the interface to object stores</description>

  <dependencies>
    <dependency><groupId>io.tempo</groupId><artifactId>tempo-core-model</artifactId></dependency>
    <dependency><groupId>org.apache.parquet</groupId><artifactId>parquet-format-structures</artifactId></dependency>
    <dependency><groupId>io.airlift</groupId><artifactId>aircompressor-v3</artifactId></dependency>
    <dependency><groupId>com.github.luben</groupId><artifactId>zstd-jni</artifactId></dependency>
    <dependency><groupId>com.github.ben-manes.caffeine</groupId><artifactId>caffeine</artifactId></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin><groupId>io.github.ascopes</groupId><artifactId>protobuf-maven-plugin</artifactId></plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <id>tests</id>
      <activation><property><name>!maven.test.skip</name></property></activation>
      <dependencies>
        <dependency><groupId>io.tempo</groupId><artifactId>tempo-core-model</artifactId><type>test-jar</type><scope>test</scope></dependency>
        <dependency><groupId>io.tempo</groupId><artifactId>tempo-core-load</artifactId><scope>test</scope></dependency>
        <!-- What other programs write and read. -->
        <dependency><groupId>org.apache.parquet</groupId><artifactId>parquet-column</artifactId><scope>test</scope></dependency>
        <dependency><groupId>org.apache.parquet</groupId><artifactId>parquet-encoding</artifactId><scope>test</scope></dependency>
        <dependency><groupId>org.duckdb</groupId><artifactId>duckdb_jdbc</artifactId><scope>test</scope></dependency>
        <dependency><groupId>dev.hardwood</groupId><artifactId>hardwood-core</artifactId><scope>test</scope></dependency>
        <dependency><groupId>com.google.jimfs</groupId><artifactId>jimfs</artifactId><scope>test</scope></dependency>
        <dependency><groupId>com.google.protobuf</groupId><artifactId>protobuf-java-util</artifactId><scope>test</scope></dependency>
        <dependency><groupId>org.xerial.snappy</groupId><artifactId>snappy-java</artifactId><scope>test</scope></dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
