package io.tempo.core.tasks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.common.base.Splitter;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

@EnabledOnOs(OS.LINUX)
final class LowPriorityTest {

    /** Field 19 of proc_pid_stat(5); the thread's name before it may have spaces. */
    private static int niceness() throws IOException {
        String stat = Files.readString(Path.of("/proc/thread-self/stat"));
        return Integer.parseInt(
                Splitter.on(' ').splitToList(stat.substring(stat.lastIndexOf(')'))).get(17));
    }

    private static int nicenessOf(LowPriority priority) throws Exception {
        try (ExecutorService thread =
                Executors.newSingleThreadExecutor(priority.of(Thread.ofPlatform().factory()))) {
            return thread.submit(LowPriorityTest::niceness).get();
        }
    }

    @Test
    void queriesComeAfterOtherThreadsAndBeforeCompaction() throws Exception {
        assumeTrue(niceness() == 0, "the tests run with the usual priority");

        assertThat(nicenessOf(LowPriority.QUERIES))
                .isStrictlyBetween(0, nicenessOf(LowPriority.COMPACTION));
        assertThat(niceness()).isZero();
    }
}
