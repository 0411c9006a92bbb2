<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.tempo</groupId>
    <artifactId>tempo</artifactId>
    <version>0.13.0</version>
  </parent>
  <artifactId>tempo-core</artifactId>
  <packaging>pom</packaging>
  <description>The code that components share</description>

  <modules>
    <module>model</module>
    <module>load</module>
    <module>storage</module>
    <module>traceql</module>
    <module>index</module>
    <module>facts</module>
    <module>config</module>
    <module>runtime</module>
    <module>kafka</module>
    <module>peers</module>
    <module>cloud</module>
  </modules>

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
