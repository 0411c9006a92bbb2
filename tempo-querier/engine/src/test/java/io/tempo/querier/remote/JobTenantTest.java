package io.tempo.querier.remote;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.index.IndexEntry;
import io.tempo.core.index.search.IndexPredicate;
import io.tempo.core.index.search.IndexSearch;
import io.tempo.core.jobs.BlockMetaMessage;
import io.tempo.core.jobs.JobMessage;
import io.tempo.core.model.TenantId;
import io.tempo.querier.job.IndexQuery;
import io.tempo.querier.job.IndexTask;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.time.Instant;
import java.util.List;
import java.util.UUID;

/** A job names only blocks and index files of its own tenant. */
final class JobTenantTest {

    private static final TenantId TENANT = new TenantId("acme");
    private static final UUID BLOCK = new UUID(1, 2);

    private static IndexTask<?> sentAndReceived(IndexEntry file) {
        IndexTask<?> task =
                new IndexTask.Select(
                        new IndexQuery.Match(
                                new IndexSearch.Window(0, 1, IndexSearch.Overlap.TRACES),
                                IndexPredicate.ALWAYS),
                        List.of(file));
        return IndexJobCodec.decode(IndexJobCodec.encode(task, TENANT), TENANT);
    }

    @ParameterizedTest
    @ValueSource(strings = {"acme/block/spans.idx", "@index/acme/2026-01-01.idx"})
    void anIndexFileOfTheTenantIsAccepted(String key) {
        IndexEntry file = new IndexEntry(key, 1, List.of(BLOCK));

        assertThat(sentAndReceived(file).files()).containsExactly(file);
    }

    @ParameterizedTest
    @ValueSource(strings = {"acme2/block/spans.idx", "@index/other/2026-01-01.idx"})
    void anIndexFileOfAnotherTenantIsRefused(String key) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> sentAndReceived(new IndexEntry(key, 1, List.of(BLOCK))))
                .withMessageContaining("of tenant acme, got " + key);
    }

    @Test
    void anIndexFileWithoutBlocksIsRefused() {
        IndexEntry file = new IndexEntry("acme/block/spans.idx", 1, List.of());

        assertThatIllegalArgumentException().isThrownBy(() -> sentAndReceived(file));
    }

    @Test
    void aBlockIsEncodedOnlyForItsOwnTenant() {
        Instant time = Instant.EPOCH;
        BlockMeta meta =
                new BlockMeta(
                        "vParquet5", BLOCK, "acme", time, time, 1, 1, 0, 1, 1, 1, List.of(), 1);
        JobMessage.Builder job = JobMessage.newBuilder().setTenant("acme");

        BlockMetaMessage message = BlockMetaCodec.encode(meta, "acme", job);

        assertThat(BlockMetaCodec.decode(message, job.build())).isEqualTo(meta);
        assertThatIllegalArgumentException()
                .isThrownBy(() -> BlockMetaCodec.encode(meta, "other", job))
                .withMessageContaining("of tenant acme in a job of tenant other");
    }
}
