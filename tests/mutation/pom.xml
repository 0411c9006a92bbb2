<?xml version="1.0" encoding="UTF-8"?>
<!-- With the profile "mutation", runs PIT on the classes of classes.txt. See docs/internals/mutation-tests.md. -->
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.tempo</groupId>
    <artifactId>tempo</artifactId>
    <version>0.13.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>mutation-tests</artifactId>
  <packaging>pom</packaging>

  <profiles>
    <profile>
      <id>mutation</id>
      <properties>
        <!-- Names of classes.txt, separated by commas; empty for all. -->
        <mutation.classes/>
      </properties>
      <dependencies>
        <dependency><groupId>org.pitest</groupId><artifactId>pitest-command-line</artifactId><version>1.31.0</version></dependency>
        <dependency><groupId>org.pitest</groupId><artifactId>pitest-junit5-plugin</artifactId><version>1.2.3</version></dependency>
        <!-- The modules of classes.txt, so that they are compiled first. -->
        <dependency><groupId>io.tempo</groupId><artifactId>integration-tests</artifactId><version>${project.version}</version><type>test-jar</type><scope>test</scope></dependency>
        <dependency><groupId>io.tempo</groupId><artifactId>tempo-backend</artifactId><scope>test</scope></dependency>
        <dependency><groupId>io.tempo</groupId><artifactId>tempo-blockbuilder</artifactId><scope>test</scope></dependency>
        <dependency><groupId>io.tempo</groupId><artifactId>tempo-livestore</artifactId><scope>test</scope></dependency>
        <dependency><groupId>io.tempo</groupId><artifactId>tempo-querier-engine</artifactId><scope>test</scope></dependency>
      </dependencies>
      <build>
        <plugins>
          <plugin>
            <groupId>org.codehaus.mojo</groupId>
            <artifactId>exec-maven-plugin</artifactId>
            <executions>
              <execution>
                <id>pit</id>
                <phase>test</phase>
                <goals><goal>exec</goal></goals>
                <configuration>
                  <executable>${java.home}/bin/java</executable>
                  <workingDirectory>${maven.multiModuleProjectDirectory}</workingDirectory>
                  <commandlineArgs>-XX:TieredStopAtLevel=1 -cp %classpath tests/mutation/MutationTests.java ${mutation.classes}</commandlineArgs>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
