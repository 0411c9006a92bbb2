package io.tempo.livestore.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.ingest.kafka.LogOffsetLookup;
import io.tempo.core.ingest.kafka.Section;
import io.tempo.core.ingest.kafka.SectionSize;
import io.tempo.livestore.kafka.ReplayStart.InBlocks;
import io.tempo.livestore.kafka.SectionFollower.Step;

import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.OffsetAndTimestamp;
import org.apache.kafka.common.TopicPartition;

import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Wherever reading begins, the same sections are found. */
class SectionFollowerProperties {

    private static final TopicPartition PARTITION = new TopicPartition("t", 0);
    private static final ReplayStart FROM_THE_BEGINNING =
            new ReplayStart(0, true, ReplayStart.NOWHERE);
    private static final SectionSize SIZE = new SectionSize(Duration.ofMillis(10), 40);

    @Property(tries = 2_000)
    void theSameSectionsAsFromTheBeginning(
            @ForAll @Size(min = 1, max = 60) List<@IntRange(min = -15, max = 25) Integer> steps,
            @ForAll @IntRange(min = 0, max = 400) int oldest) {
        long[] times = times(steps);
        Map<Long, Section> all = follow(times, FROM_THE_BEGINNING);
        assertThat(all).hasSize(times.length);
        ReplayStart start =
                ReplayStart.find(
                        log(times),
                        PARTITION,
                        SIZE,
                        new ReplayStart.Window(oldest, 0),
                        new InBlocks(times.length, times.length));
        Map<Long, Section> some = follow(times, start);
        some.forEach((offset, section) -> assertThat(section).isEqualTo(all.get(offset)));
        for (long offset = 0; offset < times.length; offset++) {
            if (times[(int) offset] >= oldest) {
                assertThat(some).as("record %d is wanted", offset).containsKey(offset);
            }
        }
    }

    @Property(tries = 1_000)
    void fromWhereBlocksAreYetToBeMade(
            @ForAll @Size(min = 1, max = 60) List<@IntRange(min = -15, max = 25) Integer> steps,
            @ForAll @IntRange(min = 0, max = 59) int pick) {
        long[] times = times(steps);
        Map<Long, Section> all = follow(times, FROM_THE_BEGINNING);
        long boundary = all.get((long) pick % times.length).firstOffset();
        ReplayStart start =
                ReplayStart.find(
                        log(times),
                        PARTITION,
                        SIZE,
                        new ReplayStart.Window(Long.MAX_VALUE / 2, 0),
                        new InBlocks(boundary, boundary));
        follow(times, start)
                .forEach((offset, section) -> assertThat(section).isEqualTo(all.get(offset)));
        assertThat(start.offset()).isLessThanOrEqualTo(boundary);
    }

    /**
     * Kafka has deleted the beginning of the log, in the midst of some section. No record is late:
     * of what cycle those were that are deleted nobody can know.
     */
    @Property(tries = 2_000)
    void fromWhatIsLeftOfTheLog(
            @ForAll @Size(min = 1, max = 60) List<@IntRange(min = 0, max = 25) Integer> steps,
            @ForAll @IntRange(min = 0, max = 400) int oldest,
            @ForAll @IntRange(min = 0, max = 59) int deleted,
            @ForAll @IntRange(min = 0, max = 59) int built,
            @ForAll @IntRange(min = 0, max = 59) int unknown) {
        long[] times = times(steps);
        Map<Long, Section> all = follow(times, FROM_THE_BEGINNING);
        long inBlocks = all.get((long) built % times.length).firstOffset();
        long unknownFrom = all.get(Math.min(unknown, inBlocks)).firstOffset();
        int first = (int) Math.min(deleted % times.length, inBlocks);
        ReplayStart start =
                ReplayStart.find(
                        log(times, first),
                        PARTITION,
                        SIZE,
                        new ReplayStart.Window(oldest, 0),
                        new InBlocks(inBlocks, unknownFrom));
        Map<Long, Section> some = follow(times, start);
        some.forEach((offset, section) -> assertThat(section).isEqualTo(all.get(offset)));
        for (long offset = inBlocks; offset < times.length; offset++) {
            assertThat(some).as("record %d is in no block", offset).containsKey(offset);
        }
        if (first == 0) {
            for (long offset = unknownFrom; offset < times.length; offset++) {
                assertThat(some).as("the block of %d may not be known", offset).containsKey(offset);
            }
        }
    }

    private static long[] times(List<Integer> steps) {
        long[] times = new long[steps.size()];
        long at = 100;
        for (int i = 0; i < times.length; i++) {
            at = Math.max(0, at + steps.get(i));
            times[i] = at;
        }
        return times;
    }

    private static Map<Long, Section> follow(long[] times, ReplayStart start) {
        Map<Long, Section> sections = new HashMap<>();
        if (start.offset() >= times.length) {
            return sections;
        }
        int first = (int) start.offset();
        SectionFollower follower = start.follower(log(times), PARTITION, SIZE, first, times[first]);
        for (int offset = first; offset < times.length; offset++) {
            if (follower.next(offset, times[offset], 1 + offset % 20) != Step.SKIP) {
                sections.put((long) offset, follower.section());
            }
        }
        return sections;
    }

    /** What a broker answers of a log with these records. */
    private static LogOffsetLookup log(long[] times) {
        return log(times, 0);
    }

    private static LogOffsetLookup log(long[] times, int first) {
        Consumer<?, ?> broker =
                (Consumer<?, ?>)
                        Proxy.newProxyInstance(
                                Consumer.class.getClassLoader(),
                                new Class<?>[] {Consumer.class},
                                (proxy, method, arguments) ->
                                        switch (method.getName()) {
                                            case "beginningOffsets" ->
                                                    Map.of(PARTITION, (long) first);
                                            case "endOffsets" ->
                                                    Map.of(PARTITION, (long) times.length);
                                            case "offsetsForTimes" ->
                                                    find(times, first, (Map<?, ?>) arguments[0]);
                                            default -> throw new AssertionError(method);
                                        });
        return new LogOffsetLookup(
                broker,
                () -> {
                    throw new AssertionError("it names the right record");
                });
    }

    private static Map<TopicPartition, OffsetAndTimestamp> find(
            long[] times, int first, Map<?, ?> wanted) {
        Map<TopicPartition, OffsetAndTimestamp> found = new HashMap<>();
        Collection<?> from = wanted.values();
        long at = (Long) from.iterator().next();
        found.put(PARTITION, null);
        for (int offset = times.length - 1; offset >= first; offset--) {
            if (times[offset] >= at) {
                found.put(PARTITION, new OffsetAndTimestamp(offset, times[offset]));
            }
        }
        return found;
    }
}
