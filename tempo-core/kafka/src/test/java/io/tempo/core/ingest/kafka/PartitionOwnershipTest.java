package io.tempo.core.ingest.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.testing.Ownerships;

import org.junit.jupiter.api.Test;

import java.util.Collections;
import java.util.List;

/** Which partitions are asked together. */
final class PartitionOwnershipTest {

    private static final LiveStoreMember A = new LiveStoreMember("a", "zone-a", "a:9095");
    private static final LiveStoreMember B = new LiveStoreMember("b", "zone-b", "b:9095");

    @Test
    void aGroupHasTheSameLiveStoresInAllZones() {
        var owners = new PartitionOwnership(List.of(List.of(A, B), List.of(A), List.of(A, B)));
        assertThat(owners.groups(9)).isEqualTo(List.of(List.of(0, 2), List.of(1)));
    }

    @Test
    void aFullGroupIsFollowedByAnother() {
        var owners = new PartitionOwnership(Collections.nCopies(5, List.of(A)));
        assertThat(owners.groups(2)).isEqualTo(List.of(List.of(0, 1), List.of(2, 3), List.of(4)));
    }

    @Test
    void partitionsWithoutALiveStoreStayAlone() {
        assertThat(Ownerships.withoutOwners(2).groups(9))
                .isEqualTo(List.of(List.of(0), List.of(1)));
    }
}
