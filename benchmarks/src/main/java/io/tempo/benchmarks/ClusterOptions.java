package io.tempo.benchmarks;

import picocli.CommandLine.Option;

import java.nio.file.Path;

/** The broker and the ports of a {@link LocalCluster}. */
final class ClusterOptions {

    @Option(names = "--kafka-jars", description = "folder with a broker's libraries")
    Path kafkaJars = Path.of("tests/servers/kafka/target/lib");

    @Option(names = "--port", description = "port of the API and the UI; the next 32 are used, too")
    int port = 3200;

    @Option(names = "--otlp-port", description = "port of OTLP/HTTP; OTLP/gRPC uses the one below")
    int otlpPort = 4318;

    @Option(
            names = "--partitions",
            description = "partitions of the topic; Tempo uses one for each live-store")
    int partitions = 1;

    /** The same options for a further cluster, whose ports follow those of this one. */
    ClusterOptions next() {
        ClusterOptions next = new ClusterOptions();
        next.kafkaJars = kafkaJars;
        next.port = bucketPort() + 1;
        next.otlpPort = otlpPort + 2;
        next.partitions = partitions;
        return next;
    }

    /** A port for a bucket, after those of a cluster. */
    int bucketPort() {
        return port + 32;
    }
}
