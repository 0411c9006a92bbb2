package io.tempo.distributor;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.model.TenantId;

import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.LongStream;

/** A consumer reads a partition whose tenants are throttled at random, and is restarted. */
class TenantOffsetsProperties {

    private static final List<TenantId> TENANTS =
            List.of(new TenantId("a"), new TenantId("b"), new TenantId("c"));
    private static final int ROOM = 5;

    private static final class Run {
        final List<TenantId> log = new ArrayList<>();
        final Map<TenantId, Deque<Long>> queued = new HashMap<>();
        final List<Long> stored = new ArrayList<>();
        OffsetAndMetadata committed = new OffsetAndMetadata(0);
        TenantOffsets offsets;
        long position;

        Run(Random random) {
            for (int i = 0; i < 300; i++) {
                log.add(TENANTS.get(random.nextBoolean() ? 0 : random.nextInt(TENANTS.size())));
            }
            restart("same");
        }

        void restart(String mapping) {
            TENANTS.forEach(tenant -> queued.put(tenant, new ArrayDeque<>()));
            offsets = new TenantOffsets(mapping, 4_000, committed);
            position = offsets.nextSeek(_ -> false, false).orElse(committed.offset());
        }

        /** One round of the receiver: poll, store, commit, seek. */
        void round(int polled, Predicate<TenantId> isThrottled) {
            for (int i = 0; i < polled && position < log.size(); i++, position++) {
                TenantId tenant = log.get((int) position);
                if (offsets.take(tenant, position, 200_000, queued.get(tenant).size() < ROOM)) {
                    queued.get(tenant).add(position);
                }
            }
            Map<TenantId, Long> first = new HashMap<>();
            for (TenantId tenant : TENANTS) {
                Deque<Long> queue = queued.get(tenant);
                if (!isThrottled.test(tenant)) {
                    stored.addAll(queue);
                    queue.clear();
                } else if (!queue.isEmpty()) {
                    first.put(tenant, queue.getFirst());
                }
            }
            offsets.readUpTo(position);
            committed = offsets.toCommit(first);
            position =
                    offsets.nextSeek(tenant -> queued.get(tenant).isEmpty(), position == log.size())
                            .orElse(position);
        }

        void rounds(Predicate<TenantId> isThrottled) {
            for (int round = 0; round < 1_000; round++) {
                round(7, isThrottled);
            }
        }

        List<Long> offsetsOf(Predicate<TenantId> tenants) {
            return LongStream.range(0, log.size())
                    .filter(offset -> tenants.test(log.get((int) offset)))
                    .boxed()
                    .toList();
        }
    }

    @Property(tries = 200)
    void eachRecordIsStoredOnce(@ForAll long seed) {
        Random random = new Random(seed);
        Run run = new Run(random);
        for (int round = 0; round < 100; round++) {
            run.round(random.nextInt(20), _ -> random.nextInt(3) > 0);
            assertThat(
                            Set.copyOf(run.stored)
                                    .containsAll(
                                            run.offsetsOf(_ -> true)
                                                    .subList(0, (int) run.committed.offset())))
                    .as("all below the commit is stored")
                    .isTrue();
            if (random.nextInt(10) == 0) {
                run.restart("same");
            }
        }
        run.rounds(_ -> false);

        assertThat(run.stored.stream().sorted().toList()).isEqualTo(run.offsetsOf(_ -> true));
        assertThat(run.committed).isEqualTo(new OffsetAndMetadata(run.log.size()));
    }

    @Property(tries = 20)
    void aThrottledTenantBlocksNoOther(@ForAll long seed) {
        Run run = new Run(new Random(seed));
        run.rounds(TENANTS.getFirst()::equals);

        assertThat(run.stored)
                .containsExactlyInAnyOrderElementsOf(
                        run.offsetsOf(tenant -> !tenant.equals(TENANTS.getFirst())));
    }

    @Example
    void nothingIsLostWhenRecordsAreMappedToOtherTenants() {
        Run run = new Run(new Random(1));
        run.rounds(TENANTS.getFirst()::equals);
        Collections.fill(run.log, TENANTS.getLast());
        run.restart("other");
        run.rounds(_ -> false);

        assertThat(run.stored).containsAll(run.offsetsOf(_ -> true));
    }
}
