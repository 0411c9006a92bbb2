<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.tempo</groupId>
    <artifactId>tempo-core</artifactId>
    <version>0.13.0</version>
  </parent>
  <artifactId>tempo-core-cloud</artifactId>
  <description>Object stores in S3, Google Cloud Storage and Azure</description>

  <dependencies>
    <dependency><groupId>io.tempo</groupId><artifactId>tempo-core-runtime</artifactId></dependency>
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
  </dependencies>

  <profiles>
    <profile>
      <id>tests</id>
      <activation><property><name>!maven.test.skip</name></property></activation>
      <dependencies>
        <dependency><groupId>io.tempo</groupId><artifactId>tempo-core-model</artifactId><type>test-jar</type><scope>test</scope></dependency>
        <dependency><groupId>io.tempo</groupId><artifactId>tempo-core-storage</artifactId><type>test-jar</type><scope>test</scope></dependency>
        <dependency><groupId>io.tempo</groupId><artifactId>tempo-core-runtime</artifactId><type>test-jar</type><scope>test</scope></dependency>
        <dependency><groupId>org.testcontainers</groupId><artifactId>testcontainers</artifactId><scope>test</scope></dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
