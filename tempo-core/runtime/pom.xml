<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.tempo</groupId>
    <artifactId>tempo-core</artifactId>
    <version>0.13.0</version>
  </parent>
  <artifactId>tempo-core-runtime</artifactId>
  <description>Servers, authentication, TLS and overrides</description>

  <properties>
    <!-- These tests mostly wait for servers to start and stop, and most other modules wait for them. -->
    <tempo.test.parallelism>4</tempo.test.parallelism>
  </properties>

  <dependencies>
    <dependency><groupId>io.tempo</groupId><artifactId>tempo-core-config</artifactId></dependency>
    <dependency><groupId>io.tempo</groupId><artifactId>tempo-core-storage</artifactId></dependency>
    <dependency><groupId>com.linecorp.armeria</groupId><artifactId>armeria</artifactId></dependency>
    <dependency><groupId>com.linecorp.armeria</groupId><artifactId>armeria-grpc</artifactId></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-transport-classes-epoll</artifactId></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-transport-classes-kqueue</artifactId></dependency>
    <dependency><groupId>com.aayushatharva.brotli4j</groupId><artifactId>brotli4j</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>com.aayushatharva.brotli4j</groupId><artifactId>service</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>org.bouncycastle</groupId><artifactId>bcpkix-jdk18on</artifactId></dependency>
    <dependency><groupId>com.google.protobuf</groupId><artifactId>protobuf-java-util</artifactId></dependency>
    <dependency><groupId>io.micrometer</groupId><artifactId>micrometer-registry-prometheus</artifactId></dependency>
    <dependency><groupId>io.prometheus</groupId><artifactId>prometheus-metrics-exposition-textformats</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>com.nimbusds</groupId><artifactId>nimbus-jose-jwt</artifactId></dependency>
  </dependencies>

  <build>
    <resources>
      <resource>
        <directory>src/main/resources</directory>
        <filtering>false</filtering>
        <excludes><exclude>**/build.properties</exclude></excludes>
      </resource>
      <resource>
        <directory>src/main/resources</directory>
        <filtering>true</filtering>
        <includes><include>**/build.properties</include></includes>
      </resource>
    </resources>
    <plugins>
      <!-- For build.properties. Without a repository, as in the image's build, -Dtempo.revision gives the commit. -->
      <plugin>
        <groupId>io.github.git-commit-id</groupId>
        <artifactId>git-commit-id-maven-plugin</artifactId>
        <version>10.1.1</version>
        <configuration>
          <failOnNoGitDirectory>false</failOnNoGitDirectory>
          <failOnUnableToExtractRepoInfo>false</failOnUnableToExtractRepoInfo>
          <abbrevLength>8</abbrevLength>
          <dateFormat>yyyy-MM-dd'T'HH:mm:ssXXX</dateFormat>
          <dateFormatTimeZone>UTC</dateFormatTimeZone>
          <includeOnlyProperties>
            <includeOnlyProperty>^git.(branch|commit.id.abbrev|commit.time)$</includeOnlyProperty>
          </includeOnlyProperties>
        </configuration>
        <executions>
          <execution><goals><goal>revision</goal></goals></execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <id>tests</id>
      <activation><property><name>!maven.test.skip</name></property></activation>
      <dependencies>
        <dependency><groupId>io.tempo</groupId><artifactId>tempo-core-model</artifactId><type>test-jar</type><scope>test</scope></dependency>
        <dependency><groupId>io.tempo</groupId><artifactId>tempo-core-storage</artifactId><type>test-jar</type><scope>test</scope></dependency>
        <dependency><groupId>io.tempo</groupId><artifactId>tempo-core-config</artifactId><type>test-jar</type><scope>test</scope></dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
