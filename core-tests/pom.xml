<?xml version="1.0" encoding="UTF-8"?>
<!--
  Runs the tests of tempo-core while the modules that need it are built.
-->
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.tempo</groupId>
    <artifactId>tempo</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>
  <artifactId>core-tests</artifactId>

  <properties>
    <!-- These tests hardly wait, and the compiler needs the machine meanwhile. -->
    <tempo.test.parallelism>2</tempo.test.parallelism>
  </properties>

  <dependencies>
    <dependency><groupId>io.tempo</groupId><artifactId>tempo-core</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.tempo</groupId><artifactId>tempo-core</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <!-- What other programs write and read. -->
    <dependency><groupId>org.apache.parquet</groupId><artifactId>parquet-column</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.apache.parquet</groupId><artifactId>parquet-encoding</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.duckdb</groupId><artifactId>duckdb_jdbc</artifactId><scope>test</scope></dependency>
    <dependency><groupId>dev.hardwood</groupId><artifactId>hardwood-core</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <dependenciesToScan>
            <dependency>io.tempo:tempo-core:test-jar</dependency>
          </dependenciesToScan>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
