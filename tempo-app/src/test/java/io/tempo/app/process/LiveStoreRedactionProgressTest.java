package io.tempo.app.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.backend.redaction.RecentSpans.Holder;
import io.tempo.core.ingest.kafka.LiveStoreMember;
import io.tempo.core.ingest.kafka.OldestHeldOffset;
import io.tempo.core.ingest.kafka.SpanLogStatus;
import io.tempo.core.ingest.kafka.SpanLogStatus.Progress;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.junit.jupiter.api.Test;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;

class LiveStoreRedactionProgressTest {

    private final LiveStoreRedactionProgress reports = new LiveStoreRedactionProgress(_ -> "zone");

    private static List<Progress> report(String instance, long offset) {
        return List.of(progress("zone", 20, new OldestHeldOffset(offset, instance).encode()));
    }

    private static Progress progress(String group, long offset, String metadata) {
        return new Progress(group, Optional.of(new OffsetAndMetadata(offset, metadata)));
    }

    /** The holders of the spans before offset 10 of the only partition. */
    private List<Holder> holders(List<Progress> groups, String... members) {
        SpanLogStatus.Partition partition =
                new SpanLogStatus.Partition(
                        0,
                        OptionalLong.of(0),
                        OptionalLong.of(20),
                        Optional.empty(),
                        List.of(),
                        groups);
        List<LiveStoreMember> running =
                Stream.of(members).map(name -> new LiveStoreMember(name, "", "host:1")).toList();
        return reports.holders(
                new SpanLogStatus(List.of(partition), running, Instant.EPOCH, Optional.empty()),
                Map.of(0, 10L));
    }

    @Test
    void aLiveStoreConfirmsByReportingALaterOffset() {
        assertThat(holders(report("a", 9), "a")).containsExactly(new Holder("a", true));
        assertThat(holders(report("a", 10), "a")).isEmpty();
    }

    @Test
    void aLiveStoreThatLeftBeforeTheRedactionIsKnownFromItsLastCommit() {
        assertThat(holders(report("a", 9))).containsExactly(new Holder("a", false));
    }

    @Test
    void aLiveStoreWhosePartitionHasMovedIsAwaitedUntilItIsBack() {
        holders(report("a", 9), "a", "b");
        assertThat(holders(report("b", 10), "b")).containsExactly(new Holder("a", false));
        assertThat(holders(report("b", 10), "a", "b")).isEmpty();
    }

    @Test
    void offsetsThatCannotBeFetchedAreNoConfirmation() {
        holders(report("a", 9), "a");
        assertThat(holders(List.of(), "a")).containsExactly(new Holder("a", true));
    }

    @Test
    void aReportInTheGroupThatALiveStoreHadBeforeItsRestartIsIgnored() {
        Progress stale = progress("old-zone", 5, new OldestHeldOffset(0, "a").encode());
        assertThat(holders(List.of(stale, report("a", 10).getFirst()), "a")).isEmpty();
    }

    @Test
    void aLiveStoreOfAnEarlierVersionIsNotAwaited() {
        assertThat(holders(List.of(progress("zone", 5, "")), "old")).isEmpty();
    }
}
