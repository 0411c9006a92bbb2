package io.tempo.core.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.Map;
import java.util.regex.Pattern;

@Tag("slow")
class ChildJvmTest {

    @TempDir private Path folder;

    /** Prints a line, and waits if its arguments say so. */
    static final class Talker {

        private Talker() {}

        public static void main(String[] arguments) throws InterruptedException {
            System.out.println("on port 1234 for " + System.getenv("NAME"));
            if (arguments.length > 0) {
                Thread.sleep(Long.MAX_VALUE);
            }
            System.err.println("out of luck");
            System.exit(3);
        }
    }

    @Test
    void aProcessIsHeardAndStopped() {
        try (ChildJvm child =
                ChildJvm.of(Talker.class, "wait")
                        .environment(Map.of("NAME", "tests"))
                        .start(folder.resolve("log"))) {
            assertThat(child.awaitOutput(Pattern.compile("port (\\d+) for tests")).group(1))
                    .isEqualTo("1234");
            assertThat(child.isAlive()).isTrue();
            assertThat(child.terminate()).isEqualTo(143);
        }
    }

    @Test
    void waitingForAProcessThatEndsFailsWithItsLastLines() {
        try (ChildJvm child = ChildJvm.of(Talker.class).start(folder.resolve("log"))) {
            assertThatThrownBy(() -> child.passes("it listens", () -> assertThat(1).isZero()))
                    .hasMessageContaining("ended before it listens")
                    .hasMessageContaining("exit code 3")
                    .hasMessageContaining("out of luck");
            assertThat(child.awaitEnd()).isEqualTo(3);
        }
    }
}
