package io.tempo.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.facts.FactsPart;
import io.tempo.core.index.IndexStore;
import io.tempo.core.model.TenantId;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.storage.LocalObjectStore;
import io.tempo.core.storage.ObjectInfo;
import io.tempo.core.storage.blocks.BlockStore;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

class ClonedBlocksTest {
    private static final long PADDED_BYTES = 1 << 20;

    @TempDir private Path folder;

    @Test
    void eachCloneIsAnIntactBlockWithItsOwnIndex() throws Exception {
        Path files = folder.resolve("originals");
        TemplateBlocks originals =
                TemplateBlocks.in(files, MultiDayBlocks.untilNow(1, 2, 400), PADDED_BYTES);
        RetentionData data = RetentionData.of(originals, files, 6);
        TenantId tenant = new TenantId(RetentionData.HISTORY);

        try (BlockStore store =
                new BlockStore(
                        new LocalObjectStore(folder.resolve("copy")), 0, 0, new ColumnCache(0))) {
            ClonedBlocks clones = data.clones();
            for (Optional<ObjectInfo> next = clones.after("");
                    next.isPresent();
                    next = clones.after(next.get().key())) {
                ObjectInfo object = next.get();
                ClonedBlocks.Content content = clones.find(object.key()).orElseThrow();
                store.objects().put(object.key(), content.read(0, (int) object.size()).array());
            }

            assertThat(store.list(tenant).live()).hasSize(6);
            long spans = 0;
            for (UUID id : store.list(tenant).live()) {
                BlockMeta meta = store.meta(tenant, id);
                assertThat(meta.size()).isEqualTo(PADDED_BYTES);
                assertThat(
                                new IndexStore(store, 1 << 20, List.of(new FactsPart()))
                                        .verifiedEarlyIndex(meta))
                        .isPresent();
                for (int group = 0; group < meta.totalRecords(); group++) {
                    spans += store.open(meta).table(group).spanCount();
                }
            }
            assertThat(spans).isEqualTo(data.spans());
        }
    }
}
