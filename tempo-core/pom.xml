<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.tempo</groupId>
    <artifactId>tempo</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>
  <artifactId>tempo-core</artifactId>

  <properties>
    <tempo.test.runner>core-tests</tempo.test.runner>
  </properties>

  <dependencies>
    <dependency><groupId>com.linecorp.armeria</groupId><artifactId>armeria</artifactId></dependency>
    <dependency><groupId>com.linecorp.armeria</groupId><artifactId>armeria-grpc</artifactId></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-transport-classes-epoll</artifactId></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-transport-classes-kqueue</artifactId></dependency>
    <dependency><groupId>com.aayushatharva.brotli4j</groupId><artifactId>brotli4j</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>com.aayushatharva.brotli4j</groupId><artifactId>service</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>io.grpc</groupId><artifactId>grpc-protobuf</artifactId></dependency>
    <dependency><groupId>io.grpc</groupId><artifactId>grpc-stub</artifactId></dependency>
    <dependency><groupId>com.google.protobuf</groupId><artifactId>protobuf-java</artifactId></dependency>
    <dependency><groupId>com.google.protobuf</groupId><artifactId>protobuf-java-util</artifactId></dependency>
    <dependency><groupId>io.opentelemetry.proto</groupId><artifactId>opentelemetry-proto</artifactId></dependency>
    <dependency><groupId>io.micrometer</groupId><artifactId>micrometer-core</artifactId></dependency>
    <dependency><groupId>io.micrometer</groupId><artifactId>micrometer-registry-prometheus</artifactId></dependency>
    <dependency><groupId>io.prometheus</groupId><artifactId>prometheus-metrics-exposition-textformats</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>com.fasterxml.jackson.core</groupId><artifactId>jackson-databind</artifactId></dependency>
    <dependency><groupId>org.snakeyaml</groupId><artifactId>snakeyaml-engine</artifactId></dependency>
    <dependency><groupId>org.apache.parquet</groupId><artifactId>parquet-format-structures</artifactId></dependency>
    <dependency><groupId>io.airlift</groupId><artifactId>aircompressor-v3</artifactId></dependency>
    <dependency><groupId>com.github.luben</groupId><artifactId>zstd-jni</artifactId></dependency>
    <dependency><groupId>com.nimbusds</groupId><artifactId>nimbus-jose-jwt</artifactId></dependency>
    <dependency><groupId>com.google.re2j</groupId><artifactId>re2j</artifactId></dependency>
    <dependency><groupId>com.github.ben-manes.caffeine</groupId><artifactId>caffeine</artifactId></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-clients</artifactId></dependency>
    <!-- Kafka's clients need it to read records that other producers packed with Snappy; named here for its version. -->
    <dependency><groupId>org.xerial.snappy</groupId><artifactId>snappy-java</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <dependency><groupId>software.amazon.awssdk</groupId><artifactId>s3</artifactId></dependency>
    <dependency><groupId>software.amazon.awssdk</groupId><artifactId>apache5-client</artifactId></dependency>
    <!-- Found by the SDK where a role is given by a web identity token or a profile. -->
    <dependency><groupId>software.amazon.awssdk</groupId><artifactId>sts</artifactId><scope>runtime</scope></dependency>
    <!-- Found by the SDK where a profile uses single sign-on. -->
    <dependency>
      <groupId>software.amazon.awssdk</groupId><artifactId>sso</artifactId><scope>runtime</scope>
      <exclusions>
        <exclusion><groupId>software.amazon.awssdk</groupId><artifactId>netty-nio-client</artifactId></exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>software.amazon.awssdk</groupId><artifactId>ssooidc</artifactId><scope>runtime</scope>
      <exclusions>
        <exclusion><groupId>software.amazon.awssdk</groupId><artifactId>netty-nio-client</artifactId></exclusion>
      </exclusions>
    </dependency>
    <!-- Google's JSON API alone: google-cloud-storage would bring gRPC transports of 50 MB. -->
    <dependency><groupId>com.google.apis</groupId><artifactId>google-api-services-storage</artifactId></dependency>
    <dependency><groupId>com.google.auth</groupId><artifactId>google-auth-library-oauth2-http</artifactId></dependency>
    <!-- Azure over Java's HTTP client, since its default needs another Netty; without the desktop's token cache and its native code. -->
    <dependency>
      <groupId>com.azure</groupId><artifactId>azure-storage-blob</artifactId>
      <exclusions>
        <exclusion><groupId>com.azure</groupId><artifactId>azure-core-http-netty</artifactId></exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>com.azure</groupId><artifactId>azure-identity</artifactId>
      <exclusions>
        <exclusion><groupId>com.azure</groupId><artifactId>azure-core-http-netty</artifactId></exclusion>
        <exclusion><groupId>com.microsoft.azure</groupId><artifactId>msal4j-persistence-extension</artifactId></exclusion>
        <exclusion><groupId>net.java.dev.jna</groupId><artifactId>*</artifactId></exclusion>
      </exclusions>
    </dependency>
    <dependency><groupId>com.azure</groupId><artifactId>azure-core-http-jdk-httpclient</artifactId></dependency>
    <!-- What other programs write and read. -->
    <dependency><groupId>org.apache.parquet</groupId><artifactId>parquet-column</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.apache.parquet</groupId><artifactId>parquet-encoding</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.duckdb</groupId><artifactId>duckdb_jdbc</artifactId><scope>test</scope></dependency>
    <dependency><groupId>dev.hardwood</groupId><artifactId>hardwood-core</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.google.jimfs</groupId><artifactId>jimfs</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.testcontainers</groupId><artifactId>testcontainers</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <extensions>
      <extension>
        <groupId>kr.motd.maven</groupId>
        <artifactId>os-maven-plugin</artifactId>
        <version>1.7.1</version>
      </extension>
    </extensions>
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
      <plugin>
        <artifactId>maven-jar-plugin</artifactId>
        <executions>
          <execution>
            <id>test-jar</id>
            <!-- Other modules ask for it also where the container image is built, without sources of tests. -->
            <configuration><skipIfEmpty>false</skipIfEmpty></configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.xolstice.maven.plugins</groupId>
        <artifactId>protobuf-maven-plugin</artifactId>
        <configuration>
          <protocArtifact>com.google.protobuf:protoc:${version.protobuf}:exe:${os.detected.classifier}</protocArtifact>
          <pluginId>grpc-java</pluginId>
          <pluginArtifact>io.grpc:protoc-gen-grpc-java:${version.grpc}:exe:${os.detected.classifier}</pluginArtifact>
          <pluginParameter>@generated=omit</pluginParameter>
          <attachProtoSources>false</attachProtoSources>
          <!-- Sources that are generated again would have the whole module compiled again. -->
          <checkStaleness>true</checkStaleness>
        </configuration>
        <executions>
          <execution><goals><goal>compile</goal><goal>compile-custom</goal></goals></execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
