package io.tempo.distributor;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.model.TenantId;

import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/** A consumer reads a partition whose records are refused at random, and is restarted. */
class TenantOffsetsProperties {

    private static final List<String> COLLIDING = List.of("team-4828", "team-9565");
    private static final int ROOM = 5;
    private static final int RECORDS = 300;

    private final List<KafkaTenants> mappings = new ArrayList<>();

    TenantOffsetsProperties() throws IOException {
        for (String keys : List.of("a", "b", "other", "a, tenant_from_header: false")) {
            mappings.add(
                    new KafkaTenants(
                            "kafka",
                            TestReceivers.kafkaConfig("tenant: " + keys),
                            /* multitenancy= */ true,
                            /* requiresTokens= */ false));
        }
    }

    private record Queued(long offset, TenantOffsets.Pending record) {}

    private final class Run {
        final int maxLength;

        /** The headers of the records. */
        final List<String> log = new ArrayList<>();

        final Map<TenantId, List<Queued>> backlog = new TreeMap<>();
        final List<Long> stored = new ArrayList<>();
        OffsetAndMetadata committed = new OffsetAndMetadata(0);
        KafkaTenants tenants;
        TenantOffsets offsets;
        long position;

        Run(Random random, int maxLength, List<String> headers) {
            this.maxLength = maxLength;
            for (int i = 0; i < RECORDS; i++) {
                log.add(headers.get(random.nextBoolean() ? 0 : random.nextInt(headers.size())));
            }
            restart(mappings.getFirst());
        }

        void restart(KafkaTenants mapping) {
            backlog.clear();
            tenants = mapping;
            TenantCommit commit = TenantCommit.parse(committed);
            offsets = new TenantOffsets(maxLength, commit);
            position = commit.next();
        }

        List<Queued> queueOf(TenantId tenant) {
            return backlog.computeIfAbsent(tenant, _ -> new ArrayList<>());
        }

        /** One round of the receiver: poll, store, commit, seek. */
        void round(int polled, LongPredicate isRefused) {
            long end = offsets.isFull() ? position : Math.min(position + polled, RECORDS);
            for (; position < end; position++) {
                String header = log.get((int) position);
                TenantId tenant = tenants.of(header);
                List<Queued> queue = queueOf(tenant);
                offsets.take(header, Optional.of(tenant), position, 200_000, queue.size() < ROOM)
                        .ifPresent(record -> queue.add(new Queued(position, record)));
            }
            offsets.readUpTo(position);
            for (List<Queued> queue : backlog.values()) {
                for (Queued one : queue.stream().takeWhile(q -> q.record.reserve()).toList()) {
                    boolean done = !isRefused.test(one.offset);
                    one.record.finish(done);
                    if (done) {
                        stored.add(one.offset);
                        queue.remove(one);
                    }
                }
            }
            committed = offsets.toCommit();
            assertThat(committed.metadata().length()).isLessThanOrEqualTo(maxLength);
            position =
                    offsets.nextSeek(tenant -> queueOf(tenant).isEmpty(), position == RECORDS)
                            .orElse(position);
        }

        void rounds(LongPredicate isRefused) {
            for (int round = 0; round < 3_000 && committed.offset() < RECORDS; round++) {
                round(7, isRefused);
            }
        }

        List<Long> offsetsOf(Predicate<String> headers) {
            return LongStream.range(0, RECORDS)
                    .filter(offset -> headers.test(log.get((int) offset)))
                    .boxed()
                    .toList();
        }
    }

    @Property(tries = 300)
    void eachRecordIsStoredOnceAcrossRestartsWithOtherKeys(@ForAll long seed) {
        Random random = new Random(seed);
        List<String> headers = new ArrayList<>(List.of("a", "", "b"));
        headers.addAll(COLLIDING);
        IntStream.range(0, random.nextInt(30)).forEach(n -> headers.add("tenant-" + n));
        int maxLength = random.nextInt(4) == 0 ? 4_000 : 40 + random.nextInt(200);
        Run run =
                new Run(random, maxLength, headers.subList(0, 1 + random.nextInt(headers.size())));
        for (int round = 0; round < 100; round++) {
            Map<String, Integer> odds = new HashMap<>();
            headers.forEach(header -> odds.put(header, random.nextInt(4)));
            run.round(
                    random.nextInt(20),
                    offset -> random.nextInt(2) < odds.get(run.log.get((int) offset)));
            if (random.nextInt(10) == 0) {
                run.restart(mappings.get(random.nextInt(mappings.size())));
            }
        }
        run.rounds(_ -> false);

        assertThat(run.stored.stream().sorted().toList()).isEqualTo(run.offsetsOf(_ -> true));
        assertThat(run.committed).isEqualTo(new OffsetAndMetadata(RECORDS));
    }

    @Property(tries = 10)
    void aThrottledTenantBlocksNoOther(@ForAll long seed) {
        Run run = new Run(new Random(seed), 4_000, List.of("a", "b", "c"));
        run.rounds(offset -> run.log.get((int) offset).equals("a"));

        assertThat(run.stored)
                .containsExactlyInAnyOrderElementsOf(run.offsetsOf(header -> !header.equals("a")));
    }

    @Property(tries = 500)
    void damagedMetadataIsRefusedOrKeepsTheCommittedOffset(@ForAll long seed) {
        Random random = new Random(seed);
        Run run = new Run(random, 4_000, List.of("a", "b", "c"));
        run.round(20, offset -> offset == 0 || (seed % 2 == 0 && random.nextBoolean()));
        StringBuilder metadata = new StringBuilder(run.committed.metadata());
        metadata.setCharAt(random.nextInt(metadata.length()), (char) random.nextInt(' ', '~'));
        metadata.setLength(metadata.length() - random.nextInt(3));

        try {
            OffsetAndMetadata damaged = new OffsetAndMetadata(0, metadata.toString());
            assertThat(TenantCommit.parse(damaged).offset()).isZero();
        } catch (IllegalArgumentException refused) {
            assertThat(refused).message().isNotBlank();
        }
    }

    /** Commits of earlier processes depend on the hash. */
    @Example
    void theStreamOfAHeaderIsFixed() {
        assertThat(COLLIDING.stream().map(TenantCommit::streamOf)).containsOnly(0x11a0c8);
    }
}
