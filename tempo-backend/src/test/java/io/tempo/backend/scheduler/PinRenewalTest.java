package io.tempo.backend.scheduler;

import static io.tempo.backend.scheduler.Simulation.TENANT;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;

import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.backend.job.RedactionSelector;
import io.tempo.backend.scheduler.state.CompactionPolicy;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.model.TraceId;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.storage.pins.Pin;
import io.tempo.core.storage.pins.PinStore;
import io.tempo.core.testing.TestSpans;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/** A pin keeps the spans that arrive after it. Spans 1 to 9 belong to the pinned trace. */
final class PinRenewalTest {

    private final Simulation simulation = new Simulation();
    private final PinStore pins = simulation.store().pins();
    private Simulation.Server server = simulation.new Server("first");

    private void run(Duration time) throws IOException {
        simulation.pass(time);
        server.poller.poll();
        for (int step = 0; step < 8; step++) {
            server.turn();
            server.workAll();
        }
    }

    private void redactKeepingLaterSpans() throws IOException {
        server.scheduler
                .redactions()
                .submit(
                        TENANT,
                        new RedactionSelector(List.of(new TraceId(0, 1)), null, null, null, true),
                        false,
                        "test");
        run(Duration.ofSeconds(1));
        assertThat(simulation.spans()).containsExactly(11L);
    }

    private Pin onlyPin() throws IOException {
        List<Pin> all = pins.list(TENANT);
        assertThat(all).hasSize(1).allMatch(Pin::isCommitted);
        return all.getFirst();
    }

    private List<Long> spansOf(Pin pin) throws IOException {
        return TracesData.parseFrom(pins.otlp(pin).orElseThrow()).getResourceSpansList().stream()
                .flatMap(resource -> resource.getScopeSpansList().stream())
                .flatMap(scope -> scope.getSpansList().stream())
                .map(span -> ByteBuffer.wrap(span.getSpanId().toByteArray()).getLong())
                .sorted()
                .toList();
    }

    @Test
    void laterSpansJoinThePinWhichKeepsItsNoteAndAuthor() throws IOException {
        simulation.block(1, 11);
        ObjectNode before = pins.description(simulation.pin(1)).orElseThrow();
        run(Duration.ofMinutes(1));
        simulation.block(2, 12);
        run(Duration.ofMinutes(58));
        simulation.block(3);
        run(Duration.ofMinutes(5));

        assertThat(spansOf(onlyPin())).containsExactly(1L, 2L, 3L);
        assertThat(
                        pins.description(onlyPin())
                                .orElseThrow()
                                .retain("note", "pinnedBy", "pinnedUnixMs"))
                .isEqualTo(before.retain("note", "pinnedBy", "pinnedUnixMs"))
                .hasSize(3);
    }

    @Test
    void aPinWithoutLaterSpansIsNotWrittenAgainAndThenCostsNoRequest() throws IOException {
        simulation.block(1, 11);
        Pin pin = simulation.pin(1);
        simulation.block(12);
        run(Duration.ofMinutes(1));
        run(Duration.ofHours(3));
        assertThat(onlyPin().id()).isEqualTo(pin.id());

        simulation.block(21);
        server.poller.poll();
        List<String> requests = new ArrayList<>();
        simulation.objects.failWhen((_, key) -> requests.add(key));
        server.turn();
        assertThat(requests)
                .isNotEmpty()
                .noneMatch(key -> key.startsWith("@pins") || key.contains("bloom"));
    }

    @Test
    void aSpanThatExpiresAtOnceJoinsThePinBeforeItsBlockIsDeleted() throws IOException {
        simulation.policies.put(TENANT, Simulation.keepFor(Duration.ofSeconds(1), "retention"));
        simulation.pin(1);
        run(Duration.ofSeconds(1));
        simulation.block(2);
        for (int hour = 0; hour < 30; hour++) {
            run(Duration.ofHours(1));
        }

        assertThat(simulation.objects.list("tenant/"))
                .noneMatch(object -> object.key().endsWith(BlockStore.DATA));
        assertThat(spansOf(onlyPin())).containsExactly(1L, 2L);
    }

    @Test
    void anUnreadableBlockIsTriedAgainAndHoldsUpNoOther() throws IOException {
        simulation.pin(1);
        BlockMeta block = simulation.block(2);
        simulation.block(3);
        simulation.objects.failWhen((_, key) -> {
            if (key.equals(BlockStore.key(TENANT, block.blockId(), "bloom-0"))) {
                throw new IOException("no response");
            }
        });
        server.poller.poll();
        server.turn();
        server.turn();
        assertThat(spansOf(onlyPin())).containsExactly(1L, 3L);

        simulation.objects.heal();
        server.turn();
        server.turn();
        assertThat(spansOf(onlyPin())).containsExactly(1L, 2L, 3L);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRenewalCountsOnceAgainstTheLimitOfBytes(boolean fits) throws IOException {
        long bytes = simulation.pin(1, 2, 3, 4, 5, 6, 7, 8).bytes();
        long limit = fits ? bytes * 3 / 2 : bytes;
        simulation.policies.put(
                TENANT,
                new CompactionPolicy(false, Duration.ZERO, Simulation.KEEP.retention(), limit));
        simulation.block(9);

        run(Duration.ofMinutes(1));

        assertThat(spansOf(onlyPin())).hasSize(fits ? 9 : 8);
        assertThat(onlyPin().bytes()).isLessThanOrEqualTo(limit);
    }

    @Test
    void aVersionThatACrashLeftBehindIsHiddenAndLaterDeleted() throws IOException {
        simulation.pin(1);
        simulation.block(2);
        server.poller.poll();
        server.turn();
        assertThat(pins.list(TENANT)).extracting(Pin::isCommitted).containsExactly(false, true);
        assertThat(Pin.counted(pins.list(TENANT))).hasSize(1);

        server.scheduler.close();
        server = simulation.new Server("first");
        for (int hour = 0; hour < 4; hour++) {
            run(Duration.ofHours(1));
        }

        assertThat(spansOf(onlyPin())).containsExactly(1L, 2L);
    }

    @Test
    void aTraceThatOutgrowsTheHeapKeepsItsPinAndHoldsUpNoRetention() throws IOException {
        simulation.pin(1);
        // The block stores the text once, but as protobuf the spans have 2.4 GB.
        TestSpans spans = new TestSpans();
        String text = "x".repeat(120_000);
        long nanos = simulation.clock.instant().getEpochSecond() * 1_000_000_000L;
        for (long span = 2; span < 20_000; span++) {
            spans.begin(1, span, 1).name(text).time(nanos, 1).end();
        }
        simulation.write(TENANT, UUID.randomUUID(), spans.columns());
        server.poller.poll();
        server.turn();
        assertThat(server.failures()).isEmpty();

        List<String> requests = new ArrayList<>();
        simulation.objects.failWhen((_, key) -> requests.add(key));
        server.turn();
        assertThat(requests).as("a second attempt").noneMatch(key -> key.endsWith(".otlp"));
        assertThat(spansOf(onlyPin())).containsExactly(1L);
    }

    @Test
    void anUnexpectedFailureHoldsUpNoRetention() throws IOException {
        simulation.policies.put(TENANT, Simulation.keepFor(Duration.ofDays(1), "retention"));
        simulation.block(simulation.clock.instant().minus(Duration.ofDays(2)), 11);
        simulation.pin(1);
        simulation.block(2);
        server.poller.poll();
        simulation.objects.failWhen((_, key) -> {
            if (key.endsWith(".otlp")) {
                throw new OutOfMemoryError("Java heap space");
            }
        });

        server.turn();

        assertThat(simulation.spans()).containsExactly(2L);
    }

    @Test
    void aRedactionThatKeepsLaterSpansKeepsALaterPinThatWasJustRenewed() throws IOException {
        simulation.block(1, 11);
        run(Duration.ofSeconds(1));
        redactKeepingLaterSpans();
        simulation.pass(Duration.ofHours(2));

        simulation.pin(2);
        Pin pin = onlyPin();
        pins.renew(pin, pins.description(pin).orElseThrow(), simulation.otlp(2, 3), Long.MAX_VALUE);
        for (int hour = 0; hour < 4; hour++) {
            run(Duration.ofHours(1));
        }

        assertThat(server.scheduler.redactions().of(TENANT).getFirst().done()).isNotNull();
        assertThat(spansOf(onlyPin())).containsExactly(2L, 3L);
    }

    @Test
    void aNewPinDoesNotGetSpansFromBlocksThatARedactionHasReplaced() throws IOException {
        simulation.block(1, 11);
        run(Duration.ofSeconds(1));
        redactKeepingLaterSpans();

        simulation.pin(2);
        simulation.block(2, 3);
        for (int step = 0; step < 6; step++) {
            run(Duration.ofMinutes(30));
        }

        assertThat(spansOf(onlyPin())).containsExactly(2L, 3L);
    }
}
