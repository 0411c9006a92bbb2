package io.tempo.livestore;

import static io.tempo.livestore.LiveStoreKit.TENANT;
import static io.tempo.livestore.LiveStoreKit.assertEachOnce;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.model.TraceId;
import io.tempo.core.testing.Checkout;
import io.tempo.livestore.LiveStoreKit.SpanKey;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** A folder that an earlier version wrote is opened; {@code README.txt} in it lists its content. */
class StoredFolderTest {

    @TempDir Path directory;

    @Test
    void everySpanOfAnEarlierVersionIsFoundAndBecomesPartOfABlock() throws Exception {
        LiveStoreKit kit = new LiveStoreKit(directory);
        copyFolder(kit.settings.walPath());
        // Keeps segments from becoming blocks until the assertions have run.
        kit.localFault =
                (operation, key) -> {
                    if (operation.equals("create")) {
                        throw new IOException("No space left on device");
                    }
                };
        kit.start();
        assertThat(kit.store.awaitIdle(LiveStoreKit.LONG)).isTrue();
        Set<SpanKey> copied = new HashSet<>();
        addSpans(copied, 1, 1, 5);
        Set<SpanKey> others = new HashSet<>();
        addSpans(others, 2, 11, 5);
        addSpans(others, 3, 21, 5);
        addSpans(others, 4, 31, 5);
        addSpans(others, 6, 61, 4);
        Set<SpanKey> all = new HashSet<>(copied);
        all.addAll(others);
        assertThat(kit.parts()).isEqualTo("LLBB");
        assertEachOnce(kit.recent(), all);
        assertThat(kit.counter("tempo_live_store_wal_damages_total")).isZero();

        kit.localFault = (operation, key) -> {};
        kit.close();
        Map<SpanKey, Integer> stored = new HashMap<>();
        for (BlockMeta meta : kit.list.blocks(TENANT).live()) {
            LiveStoreKit.addAll(kit.backend.open(meta), stored);
        }
        assertEachOnce(stored, others);
    }

    private static void addSpans(Set<SpanKey> to, long trace, int first, int count) {
        for (int i = 0; i < count; i++) {
            to.add(new SpanKey(new TraceId(0x7777, trace), first + i));
        }
    }

    private static void copyFolder(Path target) throws IOException {
        Path source =
                Checkout.find("tempo-livestore/src/test/resources/live-store-folder").orElseThrow();
        List<Path> files;
        try (Stream<Path> found = Files.walk(source)) {
            files = found.filter(Files::isRegularFile).toList();
        }
        for (Path file : files) {
            Path copy = target.resolve(source.relativize(file));
            Files.createDirectories(copy.getParent());
            Files.copy(file, copy);
        }
    }
}
