package io.tempo.core.storage.blocks;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.model.TenantId;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.storage.ObjectInfo;
import io.tempo.core.testing.MemoryObjectStore;
import io.tempo.core.testing.MutableClock;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;

/** Another program's {@code meta.json} is told from the damaged meta of a block. */
final class ForeignMetaTest {

    private static final TenantId TENANT = new TenantId("a");
    private static final UUID ID = UUID.fromString("7d1f3c52-9b0e-4a66-8c21-5e4f6a7b8c9d");
    private static final String FOLDER = "a/" + ID + "/";

    private final MutableClock clock = new MutableClock(Instant.parse("2026-01-10T00:00:00Z"));
    private final MemoryObjectStore objects = new MemoryObjectStore(clock);
    private final BlockStore store = new BlockStore(objects, 0, 0, new ColumnCache(0));
    private final BlockList list = new BlockList(clock);
    private final SimpleMeterRegistry metrics = new SimpleMeterRegistry();

    private void put(String... keys) {
        for (String key : keys) {
            objects.put(key, new byte[1]);
        }
    }

    private List<String> keys() {
        return objects.list("").stream().map(ObjectInfo::key).toList();
    }

    /** Polls twice, two days later, with {@code empty_tenant_deletion_enabled}. */
    private void pollLater() throws IOException {
        clock.advance(Duration.ofDays(2));
        Duration hour = Duration.ofHours(1);
        PollSettings settings =
                new PollSettings(hour, 1, 1, true, hour, Duration.ZERO, 0, 0, true, hour);
        try (BlockListPoller poller =
                new BlockListPoller(store, list, settings, _ -> true, clock, metrics)) {
            poller.poll();
            poller.poll();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"{\"name\": \"cat.png\", \"format\": \"png\"}", "[1, 2]"})
    void anotherProgramsMetaIsNoBlock(String json) throws IOException {
        objects.put(FOLDER + "meta.json", json.getBytes(UTF_8));
        put(FOLDER + "index");

        pollLater();

        assertThat(keys()).containsExactly(FOLDER + "index", FOLDER + "meta.json");
        assertThat(metrics.getMeters()).allMatch(meter -> meter.getId().getTag("tenant") == null);
        assertThat(list.tenants()).isEmpty();
        assertThat(store.list(TENANT).live()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "'', notes.txt",
        "{}, notes.txt",
        "'{\"name\": ', notes.txt",
        "'{\"blockID\": 1}', notes.txt",
        "'{\"tenantID\": \"a\"}', notes.txt",
        "'{\"name\": 1}', bloom-0"
    })
    void aMetaThatMayBeOursCountsAsDamaged(String json, String beside) throws IOException {
        objects.put(FOLDER + "meta.json", json.getBytes(UTF_8));
        put(FOLDER + beside);

        pollLater();

        assertThat(list.known(TENANT).missing()).singleElement().asString().contains("" + ID);
        assertThat(store.list(TENANT).live()).containsExactly(ID);
    }
}
