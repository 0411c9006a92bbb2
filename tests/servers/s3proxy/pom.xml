<?xml version="1.0" encoding="UTF-8"?>
<!--
  The class path of S3Proxy, an S3 server that tests start as a process of its own: written to target/classpath.
  No parent, so that none of the versions that are managed there gets in: S3Proxy runs with those it was built with.
-->
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <groupId>io.tempo</groupId>
  <artifactId>test-server-s3proxy</artifactId>
  <version>0.13.0</version>
  <packaging>pom</packaging>

  <dependencies>
    <dependency><groupId>org.gaul</groupId><artifactId>s3proxy</artifactId><version>4.4.0</version></dependency>
    <!-- Newer than what S3Proxy's own dependencies settle on, without which it does not start. -->
    <dependency><groupId>com.fasterxml.jackson.core</groupId><artifactId>jackson-annotations</artifactId><version>2.23</version></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-dependency-plugin</artifactId>
        <version>3.11.0</version>
        <executions>
          <execution>
            <id>write-class-path</id>
            <phase>process-resources</phase>
            <goals><goal>build-classpath</goal></goals>
            <configuration><outputFile>${project.build.directory}/classpath</outputFile></configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
