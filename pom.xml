<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <groupId>io.tempo</groupId>
  <artifactId>tempo</artifactId>
  <version>0.13.0</version>
  <packaging>pom</packaging>
  <name>tempo</name>
  <description>A distributed tracing backend with the APIs, query language and block format of Grafana Tempo 3</description>

  <modules>
    <module>tests/servers/s3proxy</module>
    <module>tests/servers/kafka</module>
    <module>tempo-core</module>
    <!-- Its three modules are the longest chain, and a parallel build starts modules in this order. -->
    <module>tempo-querier</module>
    <module>tempo-distributor</module>
    <module>tempo-livestore</module>
    <module>tempo-blockbuilder</module>
    <module>tempo-metricsgen</module>
    <module>tempo-backend</module>
    <module>tempo-ui</module>
    <module>tempo-app</module>
    <module>tests/integration</module>
    <module>tests/browser</module>
    <module>tempo-junit</module>
    <module>tests/hosts</module>
    <module>tests/mutation</module>
    <module>benchmarks</module>
  </modules>

  <properties>
    <maven.compiler.release>25</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <project.build.propertiesEncoding>UTF-8</project.build.propertiesEncoding>
    <project.build.outputTimestamp>2026-11-01T00:00:00Z</project.build.outputTimestamp>
    <!-- The output of a test class goes to its module's target/surefire-reports. -->
    <maven.test.redirectTestOutputToFile>true</maven.test.redirectTestOutputToFile>
    <!-- With -Dtest and -am, most modules have no such test. -->
    <surefire.failIfNoSpecifiedTests>false</surefire.failIfNoSpecifiedTests>

    <version.armeria>1.44.0</version.armeria>
    <version.grpc>1.86.0</version.grpc>
    <version.protobuf>4.37.1</version.protobuf>
    <version.opentelemetry-proto>1.12.0-alpha</version.opentelemetry-proto>
    <version.opentelemetry>1.69.1</version.opentelemetry>
    <version.kafka>4.4.0</version.kafka>
    <version.awssdk>2.61.10</version.awssdk>
    <version.msk-iam>2.4.0</version.msk-iam>
    <version.google-storage>v1-rev20261117-2.9.4</version.google-storage>
    <version.google-http>2.2.1</version.google-http>
    <version.google-auth>1.61.0</version.google-auth>
    <version.netty>4.2.22.Final</version.netty>
    <version.micrometer>1.18.1</version.micrometer>
    <version.picocli>4.7.7</version.picocli>
    <version.jackson>2.23.1</version.jackson>
    <version.snakeyaml-engine>3.2</version.snakeyaml-engine>
    <version.parquet>1.18.2</version.parquet>
    <version.aircompressor>3.18</version.aircompressor>
    <version.zstd-jni>1.6.0-3</version.zstd-jni>
    <version.re2j>1.9</version.re2j>
    <version.caffeine>3.3.1</version.caffeine>
    <version.nimbus>11.0</version.nimbus>
    <version.slf4j>2.0.20</version.slf4j>
    <version.thrift>0.25.0</version.thrift>
    <version.brave>6.3.1</version.brave>
    <version.zipkin>3.6.1</version.zipkin>
    <version.zipkin-reporter>3.5.3</version.zipkin-reporter>
    <version.jaeger-client>1.8.1</version.jaeger-client>
    <version.selenium>4.55.0</version.selenium>
    <version.junit>6.1.3</version.junit>
    <version.assertj>3.27.7</version.assertj>
    <!-- Later versions restrict their use, and print instructions for coding agents into the tests' output. -->
    <version.jqwik>1.9.3</version.jqwik>
    <version.archunit>1.5.1</version.archunit>
    <version.testcontainers>2.0.5</version.testcontainers>
    <version.duckdb>2.0.1.0</version.duckdb>
    <version.hardwood>1.1.0.Final</version.hardwood>
    <version.jacoco>0.8.16</version.jacoco>
    <version.snappy>1.1.10.13</version.snappy>
    <tempo.test.parallelism>2</tempo.test.parallelism>
    <tempo.test.heap>-Xmx1500m -Xmn500m -XX:+UseSerialGC</tempo.test.heap>
    <!-- Most of a test JVM's work is loading and compiling code that runs briefly. The optimizing compiler would take more CPU time
         than it saves, and the default sizes for code and classes would cause full collections. Only Linux has huge pages. -->
    <tempo.test.jvmArgs>-XX:TieredStopAtLevel=1 -XX:ReservedCodeCacheSize=256m -XX:MetaspaceSize=256m -XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote -XX:+IgnoreUnrecognizedVMOptions -XX:+UseTransparentHugePages</tempo.test.jvmArgs>
    <tempo.test.classes>concurrent</tempo.test.classes>
    <!-- The profile "full" runs the tests with this tag (@FullSuite), runs all tries of random tests, and builds the JUnit example. -->
    <excludedGroups>full</excludedGroups>
    <test.triesPercent>10</test.triesPercent>
    <tempo.example.skip>true</tempo.example.skip>
    <!-- "./build verify" tests three groups of modules side by side, and skips the other two in each run. The query tests are those
         of tempo-querier, and also of tempo-backend and tempo-app, so that the groups end together. The server tests are those of
         tests/integration, tests/browser and tempo-junit. -->
    <tempo.skipQueryTests>false</tempo.skipQueryTests>
    <tempo.skipServerTests>false</tempo.skipServerTests>
    <tempo.skipOtherTests>false</tempo.skipOtherTests>
    <skipTests>${tempo.skipOtherTests}</skipTests>
    <!-- The profile "coverage" sets it. -->
    <tempo.test.agent/>
  </properties>

  <dependencyManagement>
    <dependencies>
      <!-- Answers are packed with zstd and gzip only. Armeria wants Brotli's classes, but not its native library, which would be unpacked into
           the temporary folder at every start. TLS is Java's own everywhere: OpenSSL's library is 6 MB, and would be loaded also where nobody
           speaks TLS. -->
      <dependency>
        <groupId>com.linecorp.armeria</groupId><artifactId>armeria</artifactId><version>${version.armeria}</version>
        <exclusions>
          <exclusion><groupId>com.aayushatharva.brotli4j</groupId><artifactId>*</artifactId></exclusion>
          <exclusion><groupId>io.netty</groupId><artifactId>netty-tcnative-boringssl-static</artifactId></exclusion>
          <exclusion><groupId>io.netty</groupId><artifactId>netty-tcnative-classes</artifactId></exclusion>
        </exclusions>
      </dependency>
      <dependency>
        <groupId>com.aayushatharva.brotli4j</groupId><artifactId>brotli4j</artifactId><version>1.24.0</version>
        <exclusions><exclusion><groupId>com.aayushatharva.brotli4j</groupId><artifactId>*</artifactId></exclusion></exclusions>
      </dependency>
      <dependency><groupId>com.aayushatharva.brotli4j</groupId><artifactId>service</artifactId><version>1.24.0</version></dependency>
      <!-- It reads every usual form of private key. -->
      <dependency><groupId>org.bouncycastle</groupId><artifactId>bcpkix-jdk18on</artifactId><version>1.87</version></dependency>
      <!-- For JSON tempo-core/runtime has a class in place of protobuf-jackson, which generates code at each start. armeria-protobuf serves
           only annotated services and Armeria's documentation pages, which the project does not have. -->
      <dependency>
        <groupId>com.linecorp.armeria</groupId><artifactId>armeria-grpc</artifactId><version>${version.armeria}</version>
        <exclusions>
          <exclusion><groupId>org.curioswitch.curiostack</groupId><artifactId>protobuf-jackson</artifactId></exclusion>
          <exclusion><groupId>com.linecorp.armeria</groupId><artifactId>armeria-protobuf</artifactId></exclusion>
        </exclusions>
      </dependency>
      <dependency><groupId>com.linecorp.armeria</groupId><artifactId>armeria-grpc-protocol</artifactId><version>${version.armeria}</version></dependency>
      <dependency><groupId>io.grpc</groupId><artifactId>grpc-bom</artifactId><version>${version.grpc}</version><type>pom</type><scope>import</scope></dependency>
      <dependency><groupId>com.google.protobuf</groupId><artifactId>protobuf-bom</artifactId><version>${version.protobuf}</version><type>pom</type><scope>import</scope></dependency>
      <dependency><groupId>io.netty</groupId><artifactId>netty-bom</artifactId><version>${version.netty}</version><type>pom</type><scope>import</scope></dependency>
      <dependency><groupId>com.fasterxml.jackson</groupId><artifactId>jackson-bom</artifactId><version>${version.jackson}</version><type>pom</type><scope>import</scope></dependency>
      <dependency><groupId>org.junit</groupId><artifactId>junit-bom</artifactId><version>${version.junit}</version><type>pom</type><scope>import</scope></dependency>
      <dependency><groupId>io.opentelemetry</groupId><artifactId>opentelemetry-bom</artifactId><version>${version.opentelemetry}</version><type>pom</type><scope>import</scope></dependency>
      <dependency><groupId>software.amazon.awssdk</groupId><artifactId>bom</artifactId><version>${version.awssdk}</version><type>pom</type><scope>import</scope></dependency>
      <dependency><groupId>com.azure</groupId><artifactId>azure-storage-blob</artifactId><version>12.37.3</version></dependency>
      <dependency><groupId>com.azure</groupId><artifactId>azure-identity</artifactId><version>1.19.1</version></dependency>
      <dependency><groupId>com.azure</groupId><artifactId>azure-core</artifactId><version>1.62.0</version></dependency>
      <dependency><groupId>com.azure</groupId><artifactId>azure-core-http-jdk-httpclient</artifactId><version>1.4.0</version></dependency>
      <dependency><groupId>org.apache.httpcomponents.client5</groupId><artifactId>httpclient5</artifactId><version>5.7</version></dependency>
      <!-- gRPC would bring the build for Android. -->
      <dependency><groupId>com.google.guava</groupId><artifactId>guava</artifactId><version>33.8.0-jre</version></dependency>
      <dependency><groupId>com.google.jimfs</groupId><artifactId>jimfs</artifactId><version>1.3.2</version></dependency>
      <dependency><groupId>com.google.http-client</groupId><artifactId>google-http-client-bom</artifactId><version>${version.google-http}</version><type>pom</type><scope>import</scope></dependency>
      <dependency><groupId>com.google.auth</groupId><artifactId>google-auth-library-oauth2-http</artifactId><version>${version.google-auth}</version></dependency>
      <dependency><groupId>com.google.auth</groupId><artifactId>google-auth-library-credentials</artifactId><version>${version.google-auth}</version></dependency>
      <dependency><groupId>com.google.apis</groupId><artifactId>google-api-services-storage</artifactId><version>${version.google-storage}</version></dependency>
      <!-- protobuf-java-util asks for an older one than Google's HTTP client needs. -->
      <dependency><groupId>com.google.code.gson</groupId><artifactId>gson</artifactId><version>2.15.0</version></dependency>

      <dependency><groupId>io.tempo</groupId><artifactId>tempo-core-model</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tempo</groupId><artifactId>tempo-core-model</artifactId><version>${project.version}</version><type>test-jar</type></dependency>
      <dependency><groupId>io.tempo</groupId><artifactId>tempo-core-load</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tempo</groupId><artifactId>tempo-core-storage</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tempo</groupId><artifactId>tempo-core-storage</artifactId><version>${project.version}</version><type>test-jar</type></dependency>
      <dependency><groupId>io.tempo</groupId><artifactId>tempo-core-traceql</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tempo</groupId><artifactId>tempo-core-traceql</artifactId><version>${project.version}</version><type>test-jar</type></dependency>
      <dependency><groupId>io.tempo</groupId><artifactId>tempo-core-index</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tempo</groupId><artifactId>tempo-core-index</artifactId><version>${project.version}</version><type>test-jar</type></dependency>
      <dependency><groupId>io.tempo</groupId><artifactId>tempo-core-facts</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tempo</groupId><artifactId>tempo-core-config</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tempo</groupId><artifactId>tempo-core-config</artifactId><version>${project.version}</version><type>test-jar</type></dependency>
      <dependency><groupId>io.tempo</groupId><artifactId>tempo-core-runtime</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tempo</groupId><artifactId>tempo-core-runtime</artifactId><version>${project.version}</version><type>test-jar</type></dependency>
      <dependency><groupId>io.tempo</groupId><artifactId>tempo-core-kafka</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tempo</groupId><artifactId>tempo-core-kafka</artifactId><version>${project.version}</version><type>test-jar</type></dependency>
      <dependency><groupId>io.tempo</groupId><artifactId>tempo-core-peers</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tempo</groupId><artifactId>tempo-core-cloud</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tempo</groupId><artifactId>tempo-core-cloud</artifactId><version>${project.version}</version><type>test-jar</type></dependency>
      <dependency><groupId>io.tempo</groupId><artifactId>tempo-distributor</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tempo</groupId><artifactId>tempo-distributor</artifactId><version>${project.version}</version><type>test-jar</type></dependency>
      <dependency><groupId>io.tempo</groupId><artifactId>tempo-livestore</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tempo</groupId><artifactId>tempo-livestore</artifactId><version>${project.version}</version><type>test-jar</type></dependency>
      <dependency><groupId>io.tempo</groupId><artifactId>tempo-blockbuilder</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tempo</groupId><artifactId>tempo-blockbuilder</artifactId><version>${project.version}</version><type>test-jar</type></dependency>
      <dependency><groupId>io.tempo</groupId><artifactId>tempo-querier-engine</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tempo</groupId><artifactId>tempo-querier-engine</artifactId><version>${project.version}</version><type>test-jar</type></dependency>
      <dependency><groupId>io.tempo</groupId><artifactId>tempo-querier-diagnosis</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tempo</groupId><artifactId>tempo-querier-diagnosis</artifactId><version>${project.version}</version><type>test-jar</type></dependency>
      <dependency><groupId>io.tempo</groupId><artifactId>tempo-querier-api</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tempo</groupId><artifactId>tempo-metricsgen</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tempo</groupId><artifactId>tempo-metricsgen</artifactId><version>${project.version}</version><type>test-jar</type></dependency>
      <dependency><groupId>io.tempo</groupId><artifactId>tempo-backend</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tempo</groupId><artifactId>tempo-backend</artifactId><version>${project.version}</version><type>test-jar</type></dependency>
      <dependency><groupId>io.tempo</groupId><artifactId>tempo-ui</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tempo</groupId><artifactId>tempo-app</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.tempo</groupId><artifactId>tempo-app</artifactId><version>${project.version}</version><type>test-jar</type></dependency>

      <dependency><groupId>io.opentelemetry.proto</groupId><artifactId>opentelemetry-proto</artifactId><version>${version.opentelemetry-proto}</version></dependency>
      <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-clients</artifactId><version>${version.kafka}</version></dependency>
      <!-- Newer than the one that Kafka's clients bring. -->
      <dependency><groupId>at.yawk.lz4</groupId><artifactId>lz4-java</artifactId><version>1.17.1</version></dependency>
      <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka_2.13</artifactId><version>${version.kafka}</version></dependency>
      <dependency><groupId>io.micrometer</groupId><artifactId>micrometer-core</artifactId><version>${version.micrometer}</version></dependency>
      <!-- Metrics are answered as text only; the other formats come with a protobuf library of their own. -->
      <dependency>
        <groupId>io.micrometer</groupId><artifactId>micrometer-registry-prometheus</artifactId><version>${version.micrometer}</version>
        <exclusions><exclusion><groupId>io.prometheus</groupId><artifactId>prometheus-metrics-exposition-formats</artifactId></exclusion></exclusions>
      </dependency>
      <dependency><groupId>io.prometheus</groupId><artifactId>prometheus-metrics-exposition-textformats</artifactId><version>1.10.0</version></dependency>
      <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId><version>${version.picocli}</version></dependency>
      <dependency><groupId>org.snakeyaml</groupId><artifactId>snakeyaml-engine</artifactId><version>${version.snakeyaml-engine}</version></dependency>
      <dependency><groupId>org.apache.parquet</groupId><artifactId>parquet-column</artifactId><version>${version.parquet}</version></dependency>
      <dependency><groupId>org.apache.parquet</groupId><artifactId>parquet-encoding</artifactId><version>${version.parquet}</version></dependency>
      <dependency><groupId>org.apache.parquet</groupId><artifactId>parquet-format-structures</artifactId><version>${version.parquet}</version></dependency>
      <dependency><groupId>io.airlift</groupId><artifactId>aircompressor-v3</artifactId><version>${version.aircompressor}</version></dependency>
      <dependency><groupId>com.github.luben</groupId><artifactId>zstd-jni</artifactId><version>${version.zstd-jni}</version></dependency>
      <dependency><groupId>com.nimbusds</groupId><artifactId>nimbus-jose-jwt</artifactId><version>${version.nimbus}</version></dependency>
      <dependency><groupId>com.google.re2j</groupId><artifactId>re2j</artifactId><version>${version.re2j}</version></dependency>
      <dependency><groupId>com.github.ben-manes.caffeine</groupId><artifactId>caffeine</artifactId><version>${version.caffeine}</version></dependency>
      <dependency>
        <groupId>software.amazon.awssdk</groupId>
        <artifactId>s3</artifactId>
        <version>${version.awssdk}</version>
        <exclusions>
          <!-- Only for asynchronous clients; brings a Netty of its own. -->
          <exclusion><groupId>software.amazon.awssdk</groupId><artifactId>netty-nio-client</artifactId></exclusion>
        </exclusions>
      </dependency>
      <!-- The jar has the parts of AWS's SDK that it needs through tempo-core/cloud. -->
      <dependency>
        <groupId>software.amazon.msk</groupId><artifactId>aws-msk-iam-auth</artifactId><version>${version.msk-iam}</version>
        <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
      </dependency>
      <dependency><groupId>software.amazon.awssdk</groupId><artifactId>apache5-client</artifactId><version>${version.awssdk}</version></dependency>
      <dependency>
        <groupId>software.amazon.awssdk</groupId>
        <artifactId>sts</artifactId>
        <version>${version.awssdk}</version>
        <exclusions>
          <exclusion><groupId>software.amazon.awssdk</groupId><artifactId>netty-nio-client</artifactId></exclusion>
        </exclusions>
      </dependency>
      <!-- Only its protocols are used, not its HTTP and servlet transports. -->
      <dependency>
        <groupId>org.apache.thrift</groupId><artifactId>libthrift</artifactId><version>${version.thrift}</version>
        <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
      </dependency>
      <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId><version>${version.slf4j}</version></dependency>
      <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-jdk14</artifactId><version>${version.slf4j}</version></dependency>

      <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><version>${version.assertj}</version></dependency>
      <dependency><groupId>net.jqwik</groupId><artifactId>jqwik</artifactId><version>${version.jqwik}</version></dependency>
      <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit</artifactId><version>${version.archunit}</version></dependency>
      <dependency><groupId>org.testcontainers</groupId><artifactId>testcontainers</artifactId><version>${version.testcontainers}</version></dependency>
      <dependency><groupId>org.duckdb</groupId><artifactId>duckdb_jdbc</artifactId><version>${version.duckdb}</version></dependency>
      <dependency><groupId>dev.hardwood</groupId><artifactId>hardwood-core</artifactId><version>${version.hardwood}</version></dependency>
      <dependency><groupId>org.xerial.snappy</groupId><artifactId>snappy-java</artifactId><version>${version.snappy}</version></dependency>
    </dependencies>
  </dependencyManagement>

  <build>
    <pluginManagement>
      <plugins>
        <plugin><artifactId>maven-compiler-plugin</artifactId><version>3.16.0</version></plugin>
        <plugin><artifactId>maven-surefire-plugin</artifactId><version>3.7.0</version></plugin>
        <plugin><artifactId>maven-failsafe-plugin</artifactId><version>3.7.0</version></plugin>
        <plugin><artifactId>maven-jar-plugin</artifactId><version>3.5.1</version></plugin>
        <plugin><artifactId>maven-shade-plugin</artifactId><version>3.6.2</version></plugin>
        <plugin><artifactId>maven-resources-plugin</artifactId><version>3.5.0</version></plugin>
        <plugin><artifactId>maven-clean-plugin</artifactId><version>3.5.0</version></plugin>
        <plugin><artifactId>maven-install-plugin</artifactId><version>3.2.0</version></plugin>
        <plugin><artifactId>maven-deploy-plugin</artifactId><version>3.2.0</version></plugin>
        <plugin><artifactId>maven-site-plugin</artifactId><version>3.22.0</version></plugin>
        <plugin><artifactId>maven-dependency-plugin</artifactId><version>3.11.0</version></plugin>
        <plugin><groupId>org.codehaus.mojo</groupId><artifactId>exec-maven-plugin</artifactId><version>3.8.1</version></plugin>
        <plugin>
          <groupId>io.github.ascopes</groupId>
          <artifactId>protobuf-maven-plugin</artifactId>
          <version>5.1.14</version>
          <configuration>
            <protoc>${version.protobuf}</protoc>
            <plugins>
              <plugin kind="binary-maven">
                <groupId>io.grpc</groupId>
                <artifactId>protoc-gen-grpc-java</artifactId>
                <version>${version.grpc}</version>
                <options>@generated=omit</options>
              </plugin>
            </plugins>
            <!-- Other modules import these files. -->
            <embedSourcesInClassOutputs>true</embedSourcesInClassOutputs>
          </configuration>
          <executions>
            <execution><goals><goal>generate</goal></goals></execution>
          </executions>
        </plugin>
      </plugins>
    </pluginManagement>
    <plugins>
      <plugin>
        <artifactId>maven-enforcer-plugin</artifactId>
        <version>3.8.0</version>
        <executions>
          <execution>
            <id>tools</id>
            <goals><goal>enforce</goal></goals>
            <configuration>
              <rules>
                <requireJavaVersion><version>25</version><message>The build needs Java 25. ./build finds or downloads it.</message></requireJavaVersion>
                <requireMavenVersion><version>3.10</version><message>The build needs Maven 3.10. ./build downloads it.</message></requireMavenVersion>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-compiler-plugin</artifactId>
        <configuration>
          <parameters>true</parameters>
          <showWarnings>true</showWarnings>
          <compilerArgs>
            <!-- The code that protoc generates falls through cases; Error Prone checks that in new sources. -->
            <arg>-Xlint:all,-processing,-serial,-this-escape,-classfile,-requires-automatic,-try,-fallthrough</arg>
          </compilerArgs>
        </configuration>
      </plugin>
      <plugin>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <argLine>@{tempo.test.agent} ${tempo.test.heap} ${tempo.test.jvmArgs} --enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow</argLine>
          <trimStackTrace>false</trimStackTrace>
          <!-- Each report would repeat the class path. -->
          <enablePropertiesElement>false</enablePropertiesElement>
          <includes>
            <include>**/*Test.java</include>
            <include>**/*Properties.java</include>
          </includes>
          <properties>
            <!-- Test classes run beside each other, the tests of a class one after the other. Long ones have an @Order, to begin first. -->
            <configurationParameters>
              junit.jupiter.execution.parallel.enabled = true
              junit.jupiter.execution.parallel.mode.classes.default = ${tempo.test.classes}
              junit.jupiter.testclass.order.default = org.junit.jupiter.api.ClassOrderer$OrderAnnotation
              junit.jupiter.execution.parallel.config.strategy = fixed
              junit.jupiter.execution.parallel.config.fixed.parallelism = ${tempo.test.parallelism}
              junit.jupiter.execution.parallel.config.fixed.max-pool-size = ${tempo.test.parallelism}
            </configurationParameters>
          </properties>
          <!-- Child processes and the browser inherit the time zone. -->
          <environmentVariables><TZ>UTC</TZ></environmentVariables>
          <systemPropertyVariables>
            <java.util.logging.config.file>${maven.multiModuleProjectDirectory}/.mvn/test-logging.properties</java.util.logging.config.file>
            <!-- As Main sets it. -->
            <io.netty.jfr.enabled>false</io.netty.jfr.enabled>
            <!-- Keys of tests need no protection, which would cost 10,000 rounds of hashing for each TLS connection. -->
            <keystore.pkcs12.keyPbeIterationCount>1</keystore.pkcs12.keyPbeIterationCount>
            <!-- Armeria's defaults for clients, of 1 to 15 seconds, are too short for a first TLS handshake beside other tests. -->
            <com.linecorp.armeria.defaultConnectTimeoutMillis>60000</com.linecorp.armeria.defaultConnectTimeoutMillis>
            <com.linecorp.armeria.defaultWriteTimeoutMillis>60000</com.linecorp.armeria.defaultWriteTimeoutMillis>
            <com.linecorp.armeria.defaultResponseTimeoutMillis>180000</com.linecorp.armeria.defaultResponseTimeoutMillis>
            <test.triesPercent>${test.triesPercent}</test.triesPercent>
            <jqwik.database>${project.build.directory}/jqwik-database</jqwik.database>
          </systemPropertyVariables>
        </configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <!-- Each module has its tests' dependencies in this profile, so that -Dmaven.test.skip builds the jar without them. -->
    <profile>
      <id>tests</id>
      <activation><property><name>!maven.test.skip</name></property></activation>
      <dependencies>
        <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter</artifactId><scope>test</scope></dependency>
        <!-- tests/planted runs single tests without Maven. -->
        <dependency><groupId>org.junit.platform</groupId><artifactId>junit-platform-launcher</artifactId><scope>test</scope></dependency>
        <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><scope>test</scope></dependency>
        <dependency><groupId>net.jqwik</groupId><artifactId>jqwik</artifactId><scope>test</scope></dependency>
        <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-jdk14</artifactId><scope>test</scope></dependency>
      </dependencies>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-dependency-plugin</artifactId>
            <executions>
              <execution>
                <id>class-path-for-lint</id>
                <phase>process-test-classes</phase>
                <goals><goal>build-classpath</goal></goals>
                <configuration><outputFile>${project.build.directory}/classpath</outputFile></configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <artifactId>maven-jar-plugin</artifactId>
            <executions>
              <execution>
                <id>test-jar</id>
                <goals><goal>test-jar</goal></goals>
                <configuration><skipIfEmpty>true</skipIfEmpty></configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <!-- All tests. It is also active with -Dtest, so that a test that is named always runs. -->
    <profile>
      <id>full</id>
      <activation><property><name>test</name></property></activation>
      <properties>
        <excludedGroups/>
        <test.triesPercent>100</test.triesPercent>
        <tempo.example.skip>${skipTests}</tempo.example.skip>
      </properties>
    </profile>
    <!-- A test that is named shows its output, such as the progress of fresh seeds. -->
    <profile>
      <id>named-tests</id>
      <activation><property><name>test</name></property></activation>
      <properties><maven.test.redirectTestOutputToFile>false</maven.test.redirectTestOutputToFile></properties>
    </profile>
    <!-- For the test runs of "./build verify", which use the classes and jars that it has just built. -->
    <profile>
      <id>packaged</id>
      <properties>
        <enforcer.skip>true</enforcer.skip>
        <protobuf.skip>true</protobuf.skip>
        <maven.main.skip>true</maven.main.skip>
        <mdep.skip>true</mdep.skip>
        <exec.skip>true</exec.skip>
      </properties>
      <build>
        <pluginManagement>
          <plugins>
            <plugin>
              <artifactId>maven-compiler-plugin</artifactId>
              <configuration><skip>true</skip></configuration>
            </plugin>
            <plugin>
              <artifactId>maven-resources-plugin</artifactId>
              <configuration><skip>true</skip></configuration>
            </plugin>
            <plugin>
              <artifactId>maven-shade-plugin</artifactId>
              <configuration><skip>true</skip></configuration>
            </plugin>
          </plugins>
        </pluginManagement>
      </build>
    </profile>
    <!-- Leaves out property tests (QuickSuite) and the tag "slow". Modules whose tests need servers or browsers skip them all. -->
    <profile>
      <id>quick</id>
      <properties><tempo.skipServerTests>true</tempo.skipServerTests></properties>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-surefire-plugin</artifactId>
            <configuration>
              <excludedGroups>slow,full</excludedGroups>
              <systemPropertyVariables><test.quick>true</test.quick></systemPropertyVariables>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
    <!-- The module tests/mutation runs PIT in place of the tests. -->
    <profile>
      <id>mutation</id>
      <properties>
        <tempo.skipQueryTests>true</tempo.skipQueryTests>
        <tempo.skipServerTests>true</tempo.skipServerTests>
        <tempo.skipOtherTests>true</tempo.skipOtherTests>
      </properties>
    </profile>
    <!-- All tests append to one file, since most code is tested from other modules too. "antrun:run" makes the report from it. -->
    <profile>
      <id>coverage</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.jacoco</groupId>
            <artifactId>jacoco-maven-plugin</artifactId>
            <version>${version.jacoco}</version>
            <executions>
              <execution>
                <goals><goal>prepare-agent</goal></goals>
                <configuration>
                  <propertyName>tempo.test.agent</propertyName>
                  <destFile>${maven.multiModuleProjectDirectory}/target/jacoco.exec</destFile>
                  <includes><include>io.tempo.*</include></includes>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <artifactId>maven-antrun-plugin</artifactId>
            <version>3.2.0</version>
            <inherited>false</inherited>
            <dependencies>
              <dependency><groupId>org.jacoco</groupId><artifactId>org.jacoco.ant</artifactId><version>${version.jacoco}</version></dependency>
            </dependencies>
            <configuration>
              <target>
                <taskdef name="report" classname="org.jacoco.ant.ReportTask"/>
                <report>
                  <executiondata><file file="target/jacoco.exec"/></executiondata>
                  <structure name="tempo">
                    <classfiles>
                      <fileset dir="." includes="tempo-*/target/classes/io/tempo/**/*.class tempo-*/*/target/classes/io/tempo/**/*.class" excludes="**/proto/** **/core/tempopb/** **/core/peerspb/** **/core/jobs/** **/core/outline/**"/>
                    </classfiles>
                    <sourcefiles encoding="UTF-8"><dirset dir="." includes="tempo-*/src/main/java tempo-core/*/src/main/java tempo-querier/*/src/main/java"/></sourcefiles>
                  </structure>
                  <html destdir="target/coverage"/>
                  <xml destfile="target/coverage.xml"/>
                </report>
              </target>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
