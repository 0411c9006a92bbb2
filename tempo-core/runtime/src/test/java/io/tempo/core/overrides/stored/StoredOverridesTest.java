package io.tempo.core.overrides.stored;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.config.loader.LoadedConfig;
import io.tempo.core.config.loader.TestConfigLoader;
import io.tempo.core.config.loader.UserLimits;
import io.tempo.core.model.TenantId;
import io.tempo.core.overrides.Overrides;
import io.tempo.core.storage.LocalObjectStore;
import io.tempo.core.storage.ObjectStore;
import io.tempo.core.storage.PreconditionFailedException;
import io.tempo.core.testing.FaultyObjectStore;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;

final class StoredOverridesTest {

    private static final TenantId SHOP = new TenantId("shop");

    @TempDir private Path folder;

    private final SimpleMeterRegistry metrics = new SimpleMeterRegistry();
    private final List<AutoCloseable> opened = new ArrayList<>();

    private record Node(Overrides overrides, StoredOverrides stored) {

        List<String> forwarders() {
            return overrides.forTenant(SHOP).forwarders();
        }

        void write(Optional<UserLimits> limits) throws IOException {
            stored.write(SHOP, stored.read(SHOP), limits);
        }
    }

    private Node start(boolean hasTraces) throws IOException {
        return start(objects(), hasTraces);
    }

    private Node start(ObjectStore objects, boolean hasTraces) throws IOException {
        Path runtime = folder.resolve("runtime.yaml");
        Files.writeString(runtime, "overrides: {shop: {forwarders: [file]}}");
        LoadedConfig loaded =
                TestConfigLoader.loadYaml(
                        "test", "overrides: {per_tenant_override_config: '" + runtime + "'}");
        Overrides overrides = Overrides.start(loaded, new SimpleMeterRegistry());
        StoredOverrides stored =
                new StoredOverrides(
                        new OverridesStore(objects, hasTraces, true),
                        overrides,
                        loaded.effective().defaultLimits(),
                        metrics);
        opened.addAll(List.of(overrides, stored));
        stored.start(Duration.ZERO);
        return new Node(overrides, stored);
    }

    private ObjectStore objects() throws IOException {
        return new LocalObjectStore(folder.resolve("store"));
    }

    private void put(String key, String content) throws IOException {
        try (ObjectStore objects = objects()) {
            objects.put(key, content.getBytes(StandardCharsets.UTF_8));
        }
    }

    private static Optional<UserLimits> forwarder(String name) {
        String json = "{\"forwarders\": [\"" + name + "\"]}";
        return Optional.of(UserLimits.parse(json.getBytes(StandardCharsets.UTF_8)));
    }

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable one : opened) {
            one.close();
        }
    }

    @Test
    void changesReachOtherProcessesAndFollowTheRuntimeFile() throws IOException {
        Node writer = start(false);
        Node other = start(false);
        writer.write(forwarder("api"));
        assertThat(writer.forwarders()).containsExactly("api");
        other.stored.poll();
        assertThat(other.forwarders()).containsExactly("api");
        assertThat(folder.resolve("store/overrides/shop/overrides.json")).exists();

        Files.writeString(
                folder.resolve("runtime.yaml"),
                "overrides: {shop: {forwarders: [file], ingestion: {rate_limit_bytes: 7}}}");
        other.overrides.reload();
        assertThat(other.overrides.forTenant(SHOP).ingestion().rateLimitBytes()).isEqualTo(7);
        assertThat(other.forwarders()).containsExactly("api");

        writer.write(Optional.empty());
        other.stored.poll();
        assertThat(other.forwarders()).containsExactly("file");
    }

    @Test
    void aPollReadsOnlyTheDocumentsThatHaveChanged() throws IOException {
        for (int i = 0; i < 100; i++) {
            put("overrides/t" + i + "/overrides.json", "{\"forwarders\": [\"old\"]}");
        }
        FaultyObjectStore objects = new FaultyObjectStore(objects());
        Node node = start(objects, false);
        node.stored.poll();
        assertThat(node.stored.documents()).hasSize(100);

        List<String> read = new CopyOnWriteArrayList<>();
        objects.failWhen((_, key) -> read.add(key));
        put("overrides/t7/overrides.json", "{\"forwarders\": [\"newer\"]}");
        node.stored.poll();
        assertThat(read).containsExactly("overrides/", "overrides/t7/overrides.json");
        assertThat(node.overrides.forTenant(new TenantId("t7")).forwarders())
                .containsExactly("newer");
    }

    @Test
    void aWriteRebuildsOnlyTheLimitsOfItsTenant() throws IOException {
        put("overrides/other/overrides.json", "{\"forwarders\": [\"old\"]}");
        Node node = start(false);
        var before = node.overrides.forTenant(new TenantId("other"));

        node.write(forwarder("api"));

        assertThat(node.overrides.forTenant(new TenantId("other"))).isSameAs(before);
        assertThat(before.forwarders()).containsExactly("old");
    }

    @Test
    void ofTwoWritersOneWins() throws IOException {
        Node first = start(false);
        Node second = start(false);
        for (int round = 0; round < 2; round++) {
            OverridesStore.Stored seen = second.stored.read(SHOP);
            first.write(forwarder("first" + round));
            assertThatThrownBy(() -> second.stored.write(SHOP, seen, Optional.empty()))
                    .isInstanceOf(PreconditionFailedException.class);
        }
    }

    @Test
    void aDamagedDocumentKeepsThePreviousLimits() throws IOException {
        Node node = start(false);
        node.write(forwarder("api"));
        put("overrides/shop/overrides.json", "{\"compaction\": {\"block_retention\": \"1m\"}}");
        node.stored.poll();
        assertThat(node.forwarders()).containsExactly("api");
        assertThat(node.overrides.forTenant(SHOP).compaction().blockRetention()).isZero();
        String failures = "tempo_overrides_user_configurable_overrides_reload_failed_total";
        assertThat(metrics.counter(failures).count()).isOne();
    }

    @Test
    void besideTracesNoTenantAppears() throws IOException {
        start(true).write(forwarder("api"));
        try (ObjectStore objects = objects()) {
            assertThat(objects.listFolders(""))
                    .singleElement()
                    .satisfies(name -> assertThatThrownBy(() -> new TenantId(name)));
        }
    }

    @Test
    void besideTracesTemposDocumentsCountUntilTheyAreDeleted() throws IOException {
        put("overrides/shop/overrides.json", "{\"forwarders\": [\"tempo\"]}");
        Node node = start(true);
        assertThat(node.forwarders()).containsExactly("tempo");
        node.write(Optional.empty());
        assertThat(start(true).forwarders()).containsExactly("file");
    }
}
