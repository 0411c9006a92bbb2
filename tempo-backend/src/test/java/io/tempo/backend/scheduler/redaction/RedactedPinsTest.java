package io.tempo.backend.scheduler.redaction;

import static io.tempo.backend.scheduler.redaction.RedactionKit.BY_ID;
import static io.tempo.backend.scheduler.state.SchedulerKit.TENANT;
import static io.tempo.backend.scheduler.state.SchedulerKit.UNTIL_DUE;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.google.protobuf.ByteString;

import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.backend.job.BlockJob;
import io.tempo.backend.job.RedactionSelector;
import io.tempo.backend.redaction.Redaction.State;
import io.tempo.backend.scheduler.state.SchedulerKit;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.model.TraceId;
import io.tempo.core.storage.pins.Pin;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.time.Instant;
import java.util.List;

/** A redaction deletes exactly the pins of its traces, and is not done while one may remain. */
final class RedactedPinsTest {

    private static final TraceId NAMED = BY_ID.traceIds().getFirst();
    private static final TraceId OTHER = new TraceId(0, 2);
    private static final RedactionSelector BY_QUERY =
            new RedactionSelector(List.of(), "{ name = \"secret\" }", null, null);

    /** When each pinned span begins and ends. */
    private static final Instant SPAN_TIME = Instant.parse("2025-06-01T00:00:00Z");

    private SchedulerKit kit;
    private RedactionKit redactions;

    @BeforeEach
    void start() throws IOException {
        kit = new SchedulerKit();
        redactions = new RedactionKit(kit);
    }

    private Pin uncommittedPin(TraceId trace, String spanName) throws IOException {
        long nanos = SPAN_TIME.getEpochSecond() * 1_000_000_000L;
        TracesData.Builder spans = TracesData.newBuilder();
        spans.addResourceSpansBuilder()
                .addScopeSpansBuilder()
                .addSpansBuilder()
                .setTraceId(ByteString.copyFrom(trace.toBytes()))
                .setSpanId(ByteString.copyFromUtf8("12345678"))
                .setName(spanName)
                .setStartTimeUnixNano(nanos)
                .setEndTimeUnixNano(nanos);
        return kit.store
                .pins()
                .write(TENANT, trace, JsonNodeFactory.instance.objectNode(), spans.build());
    }

    private Pin pin(TraceId trace, String spanName) throws IOException {
        Pin pin = uncommittedPin(trace, spanName);
        assertThat(kit.store.pins().commit(pin)).isTrue();
        return pin;
    }

    private static String key(Pin pin) {
        return pin.name() + ".otlp";
    }

    /** Returns the content that repairs the pin. */
    private byte[] damage(Pin pin) throws IOException {
        byte[] intact = kit.store.objects().get(key(pin));
        kit.store.objects().put(key(pin), new byte[] {1, 2, 3});
        return intact;
    }

    private List<TraceId> pinned() throws IOException {
        return kit.store.pins().list(TENANT).stream().map(Pin::trace).toList();
    }

    private void finish() throws IOException {
        redactions.run();
        redactions.runAfter(UNTIL_DUE);
    }

    @Test
    void allPinsOfANamedTraceAreDeletedBeforeItCountsAsHidden() throws IOException {
        redactions.blockWithTrace();
        pin(NAMED, "a");
        uncommittedPin(NAMED, "a");
        pin(OTHER, "a");
        redactions.submit(BY_ID);

        redactions.run();

        assertThat(redactions.state()).isEqualTo(State.DELETING);
        assertThat(pinned()).containsExactly(OTHER);
        assertThat(redactions.redaction().found()).as("in the block and in pins").isEqualTo(2);
    }

    @Test
    void aTraceThatAQueryFindsOnlyInAPinIsAlsoDroppedFromTheBlocks() throws IOException {
        kit.block();
        pin(NAMED, "secret");
        pin(OTHER, "public");
        redactions.submit(BY_QUERY);

        finish();

        assertThat(redactions.state()).isEqualTo(State.DONE);
        assertThat(pinned()).containsExactly(OTHER);
        assertThat(redactions.jobs.getLast().operation()).isInstanceOf(BlockJob.Drop.class);
    }

    @Test
    void aQueryThatMatchesNoPinDropsNothing() throws IOException {
        kit.block();
        pin(OTHER, "public");
        redactions.submit(BY_QUERY);

        finish();

        assertThat(redactions.state()).isEqualTo(State.DONE);
        assertThat(pinned()).containsExactly(OTHER);
        assertThat(redactions.jobs).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aNamedTraceLosesItsPinOnlyIfItIsInTheTimeRange(boolean isInRange) throws IOException {
        pin(NAMED, "a");
        pin(OTHER, "a");
        Instant from = SPAN_TIME.plusSeconds(isInRange ? -60 : 60);
        redactions.submit(new RedactionSelector(List.of(NAMED), null, from, null));

        finish();

        assertThat(redactions.state()).isEqualTo(State.DONE);
        assertThat(pinned()).isEqualTo(isInRange ? List.of(OTHER) : List.of(NAMED, OTHER));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aDryRunCountsAPinnedTraceOnceAndKeepsIt(boolean isByQuery) throws IOException {
        pin(NAMED, "secret");
        pin(NAMED, "secret");
        pin(OTHER, "public");
        redactions.submit(isByQuery ? BY_QUERY : BY_ID, true);

        finish();

        assertThat(redactions.state()).isEqualTo(State.DONE);
        assertThat(redactions.redaction().found()).isEqualTo(1);
        assertThat(redactions.redaction().warning()).isNull();
        assertThat(pinned()).containsExactly(NAMED, NAMED, OTHER);
    }

    @Test
    void aDryRunWarnsOfADamagedPin() throws IOException {
        damage(pin(NAMED, "secret"));
        redactions.submit(BY_QUERY, true);

        finish();

        assertThat(redactions.state()).isEqualTo(State.DONE);
        assertThat(redactions.redaction().warning()).contains(NAMED.toHex());
    }

    @Test
    void aDamagedPinBlocksAQueryUntilItIsRepaired() throws IOException {
        BlockMeta block = kit.block();
        Pin pin = pin(NAMED, "secret");
        byte[] intact = damage(pin);
        redactions.submit(BY_QUERY);

        finish();
        assertThat(redactions.state()).isEqualTo(State.REWRITING);
        assertThat(redactions.redaction().isBlocked()).isTrue();
        assertThat(redactions.redaction().waitingFor()).contains(NAMED.toHex());
        assertThat(redactions.examined()).as("the search is not repeated").containsExactly(block);

        kit.store.objects().put(key(pin), intact);
        finish();
        assertThat(redactions.state()).isEqualTo(State.DONE);
        assertThat(pinned()).isEmpty();
    }

    @Test
    void aRedactionByIdDeletesADamagedPinWithoutReadingIt() throws IOException {
        damage(pin(NAMED, "a"));
        redactions.submit(BY_ID, true);
        finish();
        assertThat(redactions.redaction().found()).as("in a dry run").isEqualTo(1);

        redactions.submit(BY_ID);
        finish();

        assertThat(redactions.state()).isEqualTo(State.DONE);
        assertThat(pinned()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"false, false, 0", "false, true, 0", "true, false, 0", "true, true, 1"})
    void aLatePinStaysOnlyIfItIsCommittedAndLaterSpansAreKept(
            boolean keepLaterSpans, boolean isCommitted, int remaining) throws IOException {
        redactions.blockWithTrace();
        redactions.submit(new RedactionSelector(List.of(NAMED), null, null, null, keepLaterSpans));
        redactions.run();
        assertThat(redactions.state()).isEqualTo(State.DELETING);
        Pin late = uncommittedPin(NAMED, "a");
        if (isCommitted) {
            kit.store.pins().commit(late);
        }

        redactions.runAfter(UNTIL_DUE);

        assertThat(redactions.state()).isEqualTo(State.DONE);
        assertThat(pinned()).hasSize(remaining);
    }
}
