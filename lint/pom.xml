<?xml version="1.0" encoding="UTF-8"?>
<!--
  Checks the format of new files and runs Error Prone on them; see NewFiles.java. No module of the project: it needs the others compiled, and
  runs by itself.
-->
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.tempo</groupId>
    <artifactId>tempo</artifactId>
    <version>0.13.0</version>
  </parent>
  <artifactId>lint</artifactId>
  <packaging>pom</packaging>

  <properties>
    <!-- "format" formats the new files instead -->
    <lint>check</lint>
    <!-- A commit: only the new files that differ from it are checked -->
    <lint.since>all</lint.since>
  </properties>

  <dependencies>
    <!-- First, for its Guava. -->
    <dependency><groupId>com.google.errorprone</groupId><artifactId>error_prone_core</artifactId><version>2.54.0</version></dependency>
    <dependency><groupId>com.google.googlejavaformat</groupId><artifactId>google-java-format</artifactId><version>2.0.0</version></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>exec-maven-plugin</artifactId>
        <executions>
          <execution>
            <id>new-files</id>
            <phase>verify</phase>
            <goals><goal>exec</goal></goals>
            <configuration>
              <executable>${java.home}/bin/java</executable>
              <workingDirectory>${project.basedir}/..</workingDirectory>
              <arguments>
                <argument>@${project.basedir}/java.options</argument>
                <argument>-cp</argument>
                <classpath/>
                <argument>${project.basedir}/NewFiles.java</argument>
                <argument>${lint}</argument>
                <argument>${lint.since}</argument>
              </arguments>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
