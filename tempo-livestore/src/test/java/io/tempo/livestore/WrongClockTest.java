package io.tempo.livestore;

import static io.tempo.livestore.LiveStoreKit.TENANT;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.storage.blocks.BlockList;
import io.tempo.core.storage.blocks.DeletedBlocks;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;

/** Local blocks that were written before the wall clock was set back. */
class WrongClockTest {

    private LiveStoreKit kit;

    @BeforeEach
    void start(@TempDir Path folder) throws IOException {
        kit = new LiveStoreKit(folder).start();
    }

    @AfterEach
    void close() {
        kit.close();
    }

    private void writeBlock(long trace) throws Exception {
        kit.push(Requests.trace(trace, 1, 1, kit.clock.instant()));
        kit.store.flush();
        kit.pass(Duration.ZERO);
    }

    private long localBlocks() throws IOException {
        try (Stream<Path> files = Files.walk(kit.directory)) {
            return files.filter(file -> file.endsWith("data.parquet")).count();
        }
    }

    @Test
    void aPurgeDeletesTheEarlierBlocksAndKeepsLaterOnes() throws Exception {
        writeBlock(1);
        kit.pass(Duration.ofMinutes(21)); // released, and its files still exist
        writeBlock(2);
        Set<UUID> copies = kit.store.copies(TENANT);
        kit.clock.advance(Duration.ofHours(-2));
        writeBlock(3);

        assertThat(kit.store.purge(TENANT, copies)).isEmpty();

        assertThat(localBlocks()).isOne();
        assertThat(kit.recent().keySet())
                .isEqualTo(LiveStoreKit.keys(Requests.trace(3, 1, 1, kit.clock.instant())));
    }

    @Test
    void blocksAreReleasedAndDeletedAfterTheUsualTime() throws Exception {
        writeBlock(1);
        kit.pass(Duration.ofMinutes(21));
        writeBlock(2);

        kit.pass(Duration.ofDays(-30));
        kit.pass(Duration.ofMinutes(21));
        kit.pass(Duration.ofMinutes(3));

        assertThat(localBlocks()).isZero();
    }

    @Test
    void aDeletedBlockFromTheFutureIsNotStoredAgainAfterARestart() throws Exception {
        kit.objects.failWhen((_, _) -> {
            throw new IOException("unreachable");
        });
        writeBlock(1);
        Set<UUID> block = kit.store.unstored(TENANT);
        kit.abandon();
        kit.objects.heal();
        kit.clock.advance(Duration.ofDays(-3));
        new DeletedBlocks(kit.objects).add(TENANT, block, kit.clock.instant());

        kit.list = new BlockList(kit.clock);
        kit.start().pass(Duration.ZERO);

        assertThat(block).hasSize(1);
        assertThat(kit.objects.list(TENANT + "/")).isEmpty();
    }
}
