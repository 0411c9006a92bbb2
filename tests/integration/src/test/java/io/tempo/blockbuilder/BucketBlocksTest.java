package io.tempo.blockbuilder;

import static io.tempo.blockbuilder.SpanLogKit.span;
import static io.tempo.blockbuilder.SpanLogKit.value;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.config.Config;
import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.storage.s3.S3ObjectStore;
import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.S3TestServer;

import org.junit.jupiter.api.Test;

@FullSuite
class BucketBlocksTest {

    private static final long T0 =
            TestBuilder.size()
                    .startOf(
                            TestBuilder.size().cycleOf(System.currentTimeMillis() - 2 * 3_600_000));

    @Test
    void blocksGoToABucket() throws Exception {
        S3TestServer server = S3TestServer.shared();
        Config storage =
                ConfigLoader.fromYaml(
                        "storage: {trace: {backend: s3, s3: "
                                + S3TestServer.yaml(server.port(), server.newBucket())
                                + "}}");
        S3ObjectStore bucket =
                S3ObjectStore.open(
                        "storage.trace.s3",
                        storage.storage().trace().s3(),
                        new SimpleMeterRegistry());
        try (SpanLogKit log = SpanLogKit.topic("bucket", 1);
                BlockStore store = TestBuilder.store(bucket)) {
            for (int i = 0; i < 100; i++) {
                long time = T0 + i * 200L;
                log.write(0, "tenant-" + i % 7, time, value(span(i % 20, i, time)));
            }
            log.flush();
            try (TestBuilder builder = TestBuilder.start(log, store, TestBuilder.USUAL)) {
                builder.awaitDone();
            }
            assertThat(StoredSpans.of(store))
                    .hasSize(14)
                    .isEqualTo(StoredSpans.expected(log, TestBuilder.size()));
            assertThat(StoredSpans.flags(store)).isEmpty();
        }
    }
}
