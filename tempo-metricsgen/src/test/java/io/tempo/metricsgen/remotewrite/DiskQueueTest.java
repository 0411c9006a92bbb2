package io.tempo.metricsgen.remotewrite;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tempo.core.testing.TestFolders;

import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;

class DiskQueueTest {

    private static final SampleCounts TWO = new SampleCounts(2, 0, 0);

    @TempDir Path folder;

    private final QueueSpace space = new QueueSpace(1 << 20);
    private final List<String> lost = new ArrayList<>();

    private DiskQueue open() throws IOException {
        return open(folder, space);
    }

    private DiskQueue open(Path directory, QueueSpace shared) throws IOException {
        return DiskQueue.open(
                directory, shared, (counts, reason) -> lost.add(counts.all() + " " + reason));
    }

    private static void add(DiskQueue queue, long time, String body) throws IOException {
        queue.add(RequestFormat.V2, time, TWO, body.getBytes(StandardCharsets.UTF_8));
    }

    private static List<String> bodies(DiskQueue queue, List<QueuedRequest> requests) {
        return requests.stream()
                .map(request ->
                        new String(queue.body(request).orElseThrow(), StandardCharsets.UTF_8))
                .toList();
    }

    /** Takes and reads all requests, one timestamp after another. */
    private static List<String> drain(DiskQueue queue) {
        List<String> all = new ArrayList<>();
        for (var taken = queue.take(3); !taken.isEmpty(); taken = queue.take(3)) {
            for (QueuedRequest request : taken) {
                queue.body(request)
                        .ifPresent(body -> {
                            all.add(new String(body, StandardCharsets.UTF_8));
                            queue.done(request);
                        });
            }
        }
        return all;
    }

    @Test
    void givesRequestsOfOneMomentAtATime() throws IOException {
        DiskQueue queue = open();
        add(queue, 1, "a");
        add(queue, 1, "b");
        add(queue, 1, "c");
        add(queue, 2, "d");

        List<QueuedRequest> first = queue.take(2);
        List<QueuedRequest> second = queue.take(2);

        assertThat(bodies(queue, first)).containsExactly("a", "b");
        assertThat(bodies(queue, second)).containsExactly("c");
        assertThat(first.getFirst())
                .extracting(QueuedRequest::format, QueuedRequest::timeMillis, QueuedRequest::counts)
                .containsExactly(RequestFormat.V2, 1L, TWO);
        assertThat(bodies(queue, queue.take(2))).containsExactly("d");
        assertThat(queue.hasMore()).isFalse();
        assertThat(queue.requests()).isEqualTo(4);
    }

    /** Also those that were taken, and not those that were done, in whatever order. */
    @Test
    void isAsBeforeWhenOpenedAgain() throws IOException {
        DiskQueue queue = open();
        for (String body : List.of("a", "b", "c", "d")) {
            add(queue, 1, body);
        }
        List<QueuedRequest> taken = queue.take(3);
        queue.done(taken.get(2));
        queue.done(taken.get(0));

        DiskQueue again = open();

        assertThat(again.requests()).isEqualTo(2);
        assertThat(again.counts()).isEqualTo(new SampleCounts(4, 0, 0));
        add(again, 2, "e");
        assertThat(drain(again)).containsExactly("b", "d", "e");
    }

    @Test
    void takesNoSpaceWhenAllIsDone() throws IOException {
        DiskQueue queue = open();
        for (int round = 0; round < 3; round++) {
            add(queue, round, "body");
            assertThat(space.used()).isPositive();
            assertThat(drain(queue)).hasSize(1);

            assertThat(DiskQueue.files(folder)).isEmpty();
            assertThat(space.used()).isZero();
            assertThat(queue.oldestMillis()).isEqualTo(Long.MAX_VALUE);
        }
    }

    @Test
    void theOldestOfAllQueuesMakeRoom() throws IOException {
        QueueSpace small = new QueueSpace(10_000);
        DiskQueue old = open(folder.resolve("old"), small);
        DiskQueue young = open(folder.resolve("young"), small);
        String body = "x".repeat(966);
        add(old, 1, body);
        QueuedRequest taken = old.take(1).getFirst();
        for (int time = 2; time <= 13; time++) {
            add(young, time, time + body.substring(2));
        }

        assertThat(old.body(taken)).isEmpty();
        old.done(taken);
        assertThat(old.requests()).isZero();
        assertThat(lost).containsExactly("2 queue_full", "2 queue_full", "2 queue_full");
        assertThat(small.used()).isLessThanOrEqualTo(10_000);
        assertThat(drain(young)).hasSize(10).first().asString().startsWith("4x");
        assertThat(small.used()).isZero();
    }

    @Test
    void refusesWhatIsLargerThanTheSpace() throws IOException {
        DiskQueue queue = open(folder, new QueueSpace(1000));

        assertThatThrownBy(() -> add(queue, 1, "x".repeat(1000)))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("larger than the queue");
        add(queue, 1, "small");
        assertThat(drain(queue)).containsExactly("small");
    }

    @Test
    void aDiskThatDoesNotTakeARequestLeavesTheQueueAsItWas() throws IOException {
        DiskQueue queue = open(folder.resolve("queue"), space);
        Files.writeString(folder.resolve("queue"), "a file where the folder should be");

        assertThatThrownBy(() -> add(queue, 1, "lost")).isInstanceOf(IOException.class);
        assertThat(space.used()).isZero();
        Files.delete(folder.resolve("queue"));
        add(queue, 2, "kept");
        assertThat(drain(queue)).containsExactly("kept");
    }

    /**
     * After any damage to its files, a queue opens, returns only requests that were added, and
     * accepts more. A cut or change at one offset loses at most the rest of that file.
     */
    @Property(tries = 60)
    void damageIsFoundAndLeftOut(@ForAll long seed) throws IOException {
        Random random = new Random(seed);
        Path directory = TestFolders.create("queue");
        try {
            QueueSpace shared = new QueueSpace(64 * 200);
            DiskQueue queue = open(directory, shared);
            List<String> bodies = new ArrayList<>();
            for (int i = 0; i < 12; i++) {
                bodies.add(i + "-" + "y".repeat(random.nextInt(60)));
                add(queue, i / 3, bodies.getLast());
            }
            damage(DiskQueue.files(directory), random);

            DiskQueue again = open(directory, shared);
            add(again, 99, "more");
            List<String> found = drain(again);

            assertThat(found).last().isEqualTo("more");
            assertThat(bodies).containsSubsequence(found.subList(0, found.size() - 1));
            assertThat(again.requests()).isZero();
            assertThat(DiskQueue.files(directory)).isEmpty();
        } finally {
            TestFolders.delete(directory);
        }
    }

    private static void damage(List<Path> files, Random random) throws IOException {
        Path file = files.get(random.nextInt(files.size()));
        byte[] content = Files.readAllBytes(file);
        int at = random.nextInt(content.length);
        switch (random.nextInt(3)) {
            case 0 -> content = Arrays.copyOf(content, at);
            case 1 -> content[at] ^= (byte) (1 << random.nextInt(8));
            default -> Arrays.fill(content, at, content.length, (byte) 0);
        }
        Files.write(file, content);
    }
}
