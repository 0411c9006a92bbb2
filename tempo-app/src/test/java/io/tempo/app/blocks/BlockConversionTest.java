package io.tempo.app.blocks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tempo.app.GoldenBlock;
import io.tempo.core.config.BlockConfig;
import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.model.TenantId;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.storage.LocalObjectStore;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.testing.FaultyObjectStore;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.util.UUID;

class BlockConversionTest {

    @Test
    void theNewBlockStaysIfMarkingTheOldOneSeemsToFail(@TempDir Path folder) throws IOException {
        UUID old = UUID.fromString(GoldenBlock.put(folder, "vParquet5").get("blockID").textValue());
        FaultyObjectStore objects =
                new FaultyObjectStore(new LocalObjectStore(folder.resolve("blocks")));
        objects.loseAnswerWhen((operation, _) -> {
            if (operation.equals("rename")) {
                throw new IOException("no response");
            }
        });
        BlockConfig config = ConfigLoader.defaults().storage().trace().block();
        try (BlockStore store =
                new BlockStore(objects, 1 << 20, 1 << 20, new ColumnCache(1 << 20))) {
            StoredBlock block = new StoredBlock(TenantId.SINGLE_TENANT, old, false);
            assertThatThrownBy(() -> new BlockConversion(store, config, null, null).replace(block))
                    .hasMessageContaining("no response");
            assertThat(store.list(TenantId.SINGLE_TENANT).live()).hasSize(1).doesNotContain(old);
        }
    }
}
