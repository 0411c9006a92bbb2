package io.tempo.distributor;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.model.TenantId;
import io.tempo.distributor.TenantCommit.Waiting;
import io.tempo.distributor.TenantOffsets.Pending;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** What a Kafka receiver commits of one partition, whose configured tenant is {@code bank}. */
final class TenantOffsetsTest {

    private static final int ROOMY = 4_000;

    /** Has room for two waiting streams, if they wait from nearby offsets. */
    private static final int TIGHT = 33;

    private KafkaTenants tenants;
    private TenantOffsets offsets;

    private void start(String moreKeys, int metadataLength) throws IOException {
        tenants =
                new KafkaTenants(
                        "kafka",
                        TestReceivers.kafkaConfig("tenant: bank" + moreKeys),
                        /* multitenancy= */ true,
                        /* requiresTokens= */ false);
        offsets = new TenantOffsets(metadataLength, TenantCommit.at(0));
    }

    private Optional<Pending> offer(String header, long offset, boolean hasRoom) {
        Optional<TenantId> tenant = Optional.of(tenants.of(header));
        return offsets.take(header, tenant, offset, 1, hasRoom);
    }

    private static void store(Pending record) {
        assertThat(record.reserve()).isTrue();
        record.finish(true);
    }

    private TenantCommit commit() {
        return TenantCommit.parse(offsets.toCommit());
    }

    @Test
    void offsetsWithoutRecordsAreCommittedAndNeverTakenBack() throws IOException {
        start("", ROOMY);
        store(offer("shop", 0, true).orElseThrow());

        offsets.readUpTo(3);
        offsets.readUpTo(2);

        assertThat(commit()).isEqualTo(TenantCommit.at(3));
    }

    @Test
    void recordForWhichTheCommitHadNoRoomIsNotCommitted() throws IOException {
        start("", TIGHT);
        List<Pending> taken = new ArrayList<>();
        for (int offset = 0; offset < 3; offset++) {
            offer("tenant-" + offset, offset, true).ifPresent(taken::add);
        }
        assertThat(taken).hasSize(2);
        taken.forEach(TenantOffsetsTest::store);

        offsets.readUpTo(3);

        assertThat(commit()).isEqualTo(TenantCommit.at(2));
    }

    @Test
    void gapThatTheCommitHasNoRoomForIsNotPassed() throws IOException {
        start("", TIGHT);
        assertThat(offer("shop", 0, true)).isPresent();

        offsets.readUpTo(1L << 40);

        assertThat(commit().next()).isOne();
    }

    @Test
    void retentionMovesOnlyTheStreamsThatItHasOvertaken() throws IOException {
        start("", ROOMY);
        assertThat(offer("early", 0, false)).isEmpty();
        store(offer("late", 3, true).orElseThrow());
        assertThat(offer("late", 5, false)).isEmpty();

        assertThat(offsets.skipTo(2)).isZero();
        assertThat(commit().waiting().get(TenantCommit.streamOf("early")).first()).isEqualTo(2);
        assertThat(commit().waiting().get(TenantCommit.streamOf("late")).first()).isEqualTo(5);

        offsets.skipTo(9);
        assertThat(commit()).isEqualTo(TenantCommit.at(9));
    }

    @Test
    void recordWithTheConfiguredTenantsNameStaysStoredBehindOneWithoutAHeader() throws IOException {
        start("", ROOMY);
        assertThat(offer("", 0, true)).isPresent();
        store(offer("bank", 1, true).orElseThrow());

        assertThat(commit().waiting()).containsOnlyKeys(TenantCommit.streamOf(""));
    }

    @ParameterizedTest
    @CsvSource({"2, 5", "5, 2"})
    void tenantsOfATextCommitThatShareAStreamResumeAtTheEarlierPosition(long one, long other) {
        Map<Integer, String> byStream = new HashMap<>();
        String tenant;
        String twin;
        do {
            tenant = "tenant-" + byStream.size();
            twin = byStream.putIfAbsent(TenantCommit.streamOf(tenant), tenant);
        } while (twin == null);
        String metadata =
                "tenants=names_the_tenant/bank next=9 %s=%d %s=%d"
                        .formatted(tenant, one, twin, other);

        TenantCommit commit = TenantCommit.parse(new OffsetAndMetadata(2, metadata));

        assertThat(commit.waiting().values()).containsExactly(new Waiting(2, List.of()));
    }

    @Test
    void recordWhoseHeaderIsIgnoredKeepsWaiting() throws IOException {
        start(", tenant_from_header: false", ROOMY);
        assertThat(offer("shop", 0, true)).isPresent();

        assertThat(commit().waiting()).containsOnlyKeys(TenantCommit.streamOf("shop"));
    }
}
