package io.tempo.integration.cluster;

import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.KafkaBroker;
import io.tempo.core.testing.S3TestServer;
import io.tempo.integration.MainProcess;

import org.junit.jupiter.api.Order;

import java.nio.file.Files;
import java.nio.file.Path;

/** The longest of all; with a Kafka broker and an S3 server that are processes of this machine. */
@Order(1)
@FullSuite
class ClusterTest extends ClusterContract {

    @Override
    TestCluster cluster(Path folder) throws Exception {
        Thread.ofPlatform().start(MainProcess::prepare); // while the servers start
        return TestCluster.start(
                folder,
                KafkaBroker.start(Files.createDirectories(folder.resolve("kafka"))),
                S3TestServer.shared());
    }
}
