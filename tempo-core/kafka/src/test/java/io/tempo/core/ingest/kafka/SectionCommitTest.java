package io.tempo.core.ingest.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.model.TenantId;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

class SectionCommitTest {

    private static final Uuid TOPIC = Uuid.randomUuid();

    private static Optional<SectionCommit> parse(String text) {
        return SectionCommit.parse(3, new OffsetAndMetadata(1L << 41, text));
    }

    @Test
    void whatIsWrittenIsReadBack() {
        for (List<TenantId> tenants :
                List.of(
                        List.<TenantId>of(),
                        List.of(new TenantId("a")),
                        List.of(new TenantId("a"), new TenantId("it's-(b)!*_.")))) {
            SectionCommit commit =
                    new SectionCommit(
                            TOPIC,
                            new Section(3, 1L << 40, 1_767_225_600_123L),
                            Optional.of(tenants));
            assertThat(parse(commit.encode())).contains(commit);
            assertThat(parse(commit.encode() + " more=1@2")).contains(commit);
        }
    }

    @Test
    void manyTenantsAreNotNamedSinceBrokersTakeShortNotesOnly() {
        List<TenantId> tenants = new ArrayList<>();
        for (int i = 0; i < 1_000; i++) {
            tenants.add(new TenantId("tenant-" + i));
        }
        Section section = new Section(3, 7, 8);
        String text = new SectionCommit(TOPIC, section, Optional.of(tenants)).encode();
        assertThat(text).isEqualTo("topic=" + TOPIC + " section=7@8 tenants=*");
        assertThat(parse(text)).contains(new SectionCommit(TOPIC, section, Optional.empty()));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "section=1@1 tenants=a",
                "topic=",
                "topic=x section=1@1 tenants=a",
                "topic=AAAAAAAAAAAAAAAAAAAAAQ section=1@1",
                "topic=AAAAAAAAAAAAAAAAAAAAAQ section=1 tenants=a@b",
                "topic=AAAAAAAAAAAAAAAAAAAAAQ section=x@1 tenants=a",
                "topic=AAAAAAAAAAAAAAAAAAAAAQ section=1@1 tenants=a/b",
                "topic=AAAAAAAAAAAAAAAAAAAAAQ section=1@1 tenants=a,,b",
                "topic=AAAAAAAAAAAAAAAAAAAAAQ section=1@1 tenants=a,",
                "4711"
            })
    void whatOthersCommittedIsNoNote(String text) {
        assertThat(parse(text)).isEmpty();
    }
}
