<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.tempo</groupId>
    <artifactId>tempo</artifactId>
    <version>0.13.0</version>
  </parent>
  <artifactId>tempo-junit</artifactId>
  <description>A JUnit extension that runs Tempo and asserts on traces with TraceQL</description>

  <properties>
    <maven.compiler.release>17</maven.compiler.release>
    <server.folder>${project.basedir}/../tempo-app/target</server.folder>
    <skipTests>${tempo.skipServerTests}</skipTests>
  </properties>

  <!-- Nothing here may reach a user's class path. -->
  <dependencies>
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter-api</artifactId><scope>provided</scope></dependency>
    <!-- For the seed of random tests. -->
    <dependency>
      <groupId>io.tempo</groupId><artifactId>tempo-core-model</artifactId><type>test-jar</type><scope>test</scope>
    </dependency>
    <!-- Only so that tempo.jar is built first. -->
    <dependency>
      <groupId>io.tempo</groupId><artifactId>tempo-app</artifactId><version>${project.version}</version><type>pom</type><scope>test</scope>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-resources-plugin</artifactId>
        <executions>
          <execution>
            <id>embed-server</id>
            <phase>prepare-package</phase>
            <goals><goal>copy-resources</goal></goals>
            <configuration>
              <resources><resource><directory>${server.folder}</directory><includes><include>tempo.jar</include></includes></resource></resources>
              <outputDirectory>${project.build.outputDirectory}/io/tempo/junit</outputDirectory>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <archive><manifestEntries><Automatic-Module-Name>io.tempo.junit</Automatic-Module-Name></manifestEntries></archive>
        </configuration>
      </plugin>
      <!-- Installs this module into a repository under target/, and builds the example against it. -->
      <plugin>
        <artifactId>maven-invoker-plugin</artifactId>
        <version>3.11.0</version>
        <configuration>
          <skipInstallation>${tempo.example.skip}</skipInstallation>
          <skipInvocation>${tempo.example.skip}</skipInvocation>
          <localRepositoryPath>${project.build.directory}/repository</localRepositoryPath>
          <projectsDirectory>${project.basedir}</projectsDirectory>
          <pomIncludes><pomInclude>example/pom.xml</pomInclude></pomIncludes>
          <cloneProjectsTo>${project.build.directory}/invoker</cloneProjectsTo>
          <settingsFile>src/test/invoker-settings.xml</settingsFile>
          <mergeUserSettings>true</mergeUserSettings>
          <goals><goal>test</goal></goals>
          <properties><tempo.version>${project.version}</tempo.version></properties>
          <streamLogsOnFailures>true</streamLogsOnFailures>
          <failIfNoProjects>true</failIfNoProjects>
        </configuration>
        <executions>
          <execution>
            <id>example</id>
            <goals><goal>install</goal><goal>run</goal></goals>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
