<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.tempo</groupId>
    <artifactId>tempo</artifactId>
    <version>0.13.0</version>
  </parent>
  <artifactId>tempo-querier</artifactId>
  <packaging>pom</packaging>
  <description>The query-frontend and the querier</description>

  <modules>
    <module>engine</module>
    <module>diagnosis</module>
    <module>api</module>
  </modules>

  <dependencies>
    <dependency><groupId>io.tempo</groupId><artifactId>tempo-core-model</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>io.tempo</groupId><artifactId>tempo-core-storage</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>io.tempo</groupId><artifactId>tempo-core-traceql</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>io.tempo</groupId><artifactId>tempo-core-runtime</artifactId><type>test-jar</type><scope>test</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-jar-plugin</artifactId>
        <executions>
          <execution>
            <id>test-jar</id>
            <!-- Other modules ask for these jars also where the container image is built, without sources of tests. -->
            <configuration><skipIfEmpty>false</skipIfEmpty></configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
