<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.tempo</groupId>
    <artifactId>tempo</artifactId>
    <version>0.13.0</version>
  </parent>
  <artifactId>tempo-backend</artifactId>

  <properties>
    <skipTests>${tempo.skipQueryTests}</skipTests>
  </properties>

  <dependencies>
    <dependency><groupId>io.tempo</groupId><artifactId>tempo-core-runtime</artifactId></dependency>
    <dependency><groupId>io.tempo</groupId><artifactId>tempo-core-index</artifactId></dependency>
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
        <dependency><groupId>io.tempo</groupId><artifactId>tempo-core-storage</artifactId><type>test-jar</type><scope>test</scope></dependency>
        <dependency><groupId>io.tempo</groupId><artifactId>tempo-core-runtime</artifactId><type>test-jar</type><scope>test</scope></dependency>
        <dependency><groupId>io.tempo</groupId><artifactId>tempo-core-facts</artifactId><scope>test</scope></dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
