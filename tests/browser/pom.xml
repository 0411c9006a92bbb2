<?xml version="1.0" encoding="UTF-8"?>
<!-- The web UI in a real browser, against a real server. A module of its own, so that Selenium's libraries are beside no other test. -->
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.tempo</groupId>
    <artifactId>tempo</artifactId>
    <version>0.13.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>browser-tests</artifactId>

  <properties>
    <!-- They share a browser. -->
    <tempo.test.classes>same_thread</tempo.test.classes>
    <skipTests>${tempo.skipServerTests}</skipTests>
  </properties>

  <dependencies>
    <dependency><groupId>io.tempo</groupId><artifactId>tempo-app</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.tempo</groupId><artifactId>tempo-core-model</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>io.tempo</groupId><artifactId>tempo-core-cloud</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>org.seleniumhq.selenium</groupId><artifactId>selenium-chrome-driver</artifactId><version>${version.selenium}</version><scope>test</scope></dependency>
    <dependency><groupId>org.seleniumhq.selenium</groupId><artifactId>selenium-support</artifactId><version>${version.selenium}</version><scope>test</scope></dependency>
    <!-- Only for its script. -->
    <dependency><groupId>com.deque.html.axe-core</groupId><artifactId>selenium</artifactId><version>4.14.1</version><scope>test</scope>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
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
