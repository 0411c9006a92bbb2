package io.tempo.backend.scheduler;

import static io.tempo.backend.scheduler.Simulation.TENANT;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.server.Server;

import io.tempo.backend.job.RedactionSelector;
import io.tempo.backend.redaction.Redaction;
import io.tempo.backend.scheduler.state.RetentionPolicy;
import io.tempo.core.columns.HashIndex;
import io.tempo.core.config.OverrideLimits.TraceRetention;
import io.tempo.core.facts.FactsPart;
import io.tempo.core.facts.StoredFacts;
import io.tempo.core.facts.TraceFacts;
import io.tempo.core.index.IndexEntry;
import io.tempo.core.index.IndexStore;
import io.tempo.core.index.file.IndexFile;
import io.tempo.core.model.TraceId;
import io.tempo.core.storage.ObjectInfo;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/** The rows in the indexes of blocks go with their traces. Trace 1 has fragments in two blocks. */
final class RowRemovalTest {

    private static final Duration DAY = Duration.ofDays(1);

    private final Simulation world = new Simulation();
    private final Simulation.Server server = world.new Server("a");

    @BeforeEach
    void twoIndexedBlocks() throws IOException {
        world.block(world.clock.instant().minus(Duration.ofMinutes(100)), 1, 11);
        world.block(world.clock.instant().minus(Duration.ofMinutes(70)), 2, 21);
        run(Duration.ofHours(1));
        assertThat(rows()).containsExactlyInAnyOrder(1L, 1L, 2L, 3L);
    }

    @Test
    void aRedactionIsDoneOnlyWhenNoIndexHasItsRow() throws IOException {
        RedactionSelector first =
                new RedactionSelector(List.of(new TraceId(0, 1)), null, null, null);
        server.scheduler.redactions().submit(TENANT, first, false, "test");
        for (int step = 0;
                server.scheduler.redactions().of(TENANT).getFirst().state() != Redaction.State.DONE;
                step++) {
            assertThat(step).isLessThan(30);
            run(Duration.ofMinutes(10));
        }
        assertThat(rows()).doesNotContain(1L);
        run(DAY);
        assertThat(rows()).containsExactlyInAnyOrder(2L, 3L);
    }

    @Test
    void retentionRemovesTheRowsOfSomeTracesAndThenAll() throws IOException {
        TraceRetention first = new TraceRetention("{ trace:id = `1` }", DAY);
        world.policies.put(
                TENANT,
                Simulation.keep(
                        new RetentionPolicy(
                                DAY.multipliedBy(6), "block_retention", List.of(first), 0, false)));
        runDays(4);
        assertThat(rows()).containsExactlyInAnyOrder(2L, 3L);
        runDays(6);
        assertThat(rows()).isEmpty();
    }

    private void runDays(int days) throws IOException {
        for (int quarter = 0; quarter < 4 * days; quarter++) {
            run(DAY.dividedBy(4));
        }
    }

    private void run(Duration time) throws IOException {
        world.pass(time);
        server.poller.poll();
        for (int step = 0; step < 6; step++) {
            server.turn();
            server.workAll();
            server.indexAll();
        }
    }

    /** The traces in the indexes of all blocks, also of those that are not live. */
    private List<Long> rows() throws IOException {
        IndexStore indexes = new IndexStore(server.store, 1 << 20, List.of(new FactsPart()));
        List<Long> traces = new ArrayList<>();
        for (ObjectInfo object : world.objects.list(TENANT.value() + "/")) {
            if (object.key().endsWith(IndexStore.BLOCK_INDEX)) {
                UUID block = UUID.fromString(object.key().split("/", 3)[1]);
                IndexFile index =
                        indexes.open(new IndexEntry(object.key(), object.size(), List.of(block)));
                TraceFacts rows = new StoredFacts(FactsPart.head(index, 0), index, false).traces();
                HashIndex hashes =
                        HashIndex.of(IntStream.range(0, rows.size()).mapToLong(rows::hash));
                LongStream.rangeClosed(1, 3)
                        .filter(trace -> hashes.find(TraceFacts.hashOf(new TraceId(0, trace))) >= 0)
                        .forEach(traces::add);
            }
        }
        return traces;
    }
}
