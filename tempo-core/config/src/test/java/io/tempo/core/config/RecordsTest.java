package io.tempo.core.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.config.loader.ConditionalDefaults;
import io.tempo.core.config.loader.LoadedConfig;
import io.tempo.core.config.loader.TestConfigLoader;
import io.tempo.core.config.schema.Schema;
import io.tempo.core.config.schema.SchemaNode;
import io.tempo.core.config.schema.Section;
import io.tempo.core.config.schema.ValueType;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;

/** Checks that the records and the schema agree. */
class RecordsTest {

    private int next = 1;

    @Test
    void everyComponentHoldsTheKeyOfItsName() {
        Section section = filled(Schema.ROOT);
        Config config = Config.of(section);

        assertThat(config.liveStore().maxTraceIdle())
                .isEqualTo(section.at("live_store.max_trace_idle"));
        assertThat(config.liveStore().wal().path())
                .hasToString((String) section.at("live_store.wal.path"));
        assertThat(config.distributor().receivers().otlpHttp().orElseThrow().server().endpoint())
                .isEqualTo(section.at("distributor.receivers.otlp.protocols.http.endpoint"));
    }

    @Test
    void soDoDefaults() {
        LoadedConfig loaded = TestConfigLoader.load(List.of());
        Section section = Section.defaults(Schema.ROOT);
        ConditionalDefaults.apply(section, Section.defaults(Schema.ROOT), false, false);
        assertThat(loaded.config()).isEqualTo(Config.of(section));
    }

    /** A value of its own for every key, and one item in every list. */
    private Section filled(SchemaNode.Block block) {
        Section section = Section.defaults(block);
        for (SchemaNode child : block.children().values()) {
            section.set(
                    child.name(),
                    switch (child) {
                        case SchemaNode.Leaf leaf -> value(leaf);
                        case SchemaNode.Block inner ->
                                inner.shape() == SchemaNode.Shape.LIST
                                        ? List.of(filled(inner))
                                        : filled(inner);
                    });
        }
        return section;
    }

    private Object value(SchemaNode.Leaf leaf) {
        int n = next++;
        if (!leaf.constraint().oneOf().isEmpty()) {
            String last = leaf.constraint().oneOf().getLast();
            return leaf.type() == ValueType.STRINGS ? List.of(last) : last;
        }
        return switch (leaf.type()) {
            case BOOL -> n % 2 == 0;
            case INT, UINT, BYTESIZE, SIZE -> (long) n;
            case FLOAT -> n / 2.0;
            case STRING, SECRET, SCALAR, ANY, NAMED -> "v" + n;
            case DURATION, PROMDURATION -> Duration.ofSeconds(n);
            case TIME -> Instant.ofEpochSecond(n);
            case CSV, HOSTS, URLS, STRINGS, REGEXES -> List.of("v" + n);
            case INTS -> List.of((long) n);
            case FLOATS -> List.of(n / 2.0);
            case STRMAP, SECRETMAP -> Map.of("k", "v" + n);
            case BOOLMAP -> Map.of("k", true);
            case INTSMAP -> Map.of("k", List.of((long) n));
        };
    }
}
