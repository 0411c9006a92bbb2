package io.tempo.integration.cluster;

import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.KafkaContainer;
import io.tempo.core.testing.MinioServer;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.condition.EnabledIf;

import java.nio.file.Path;

/** With Kafka and MinIO in containers, where Docker runs. */
@EnabledIf(
        value = "io.tempo.core.testing.MinioServer#dockerRuns",
        disabledReason = "Docker is not running")
@FullSuite
class ContainerClusterTest extends ClusterContract {

    private MinioServer minio;

    @Override
    TestCluster cluster(Path folder) throws Exception {
        minio = MinioServer.run();
        return TestCluster.start(folder, KafkaContainer.run(), minio.server());
    }

    @AfterAll
    void stopMinio() {
        if (minio != null) {
            minio.close();
        }
    }
}
