package io.tempo.app.terminal;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.search.Caveats;

import org.junit.jupiter.api.Test;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;

final class CommandWarningsTest {

    @Test
    void anOutageIsOneWarningForAllPartitions() {
        String behind = "%s of the span log: its live-store is %s behind";
        StringWriter err = new StringWriter();

        new CommandWarnings(new PrintWriter(err))
                .report(
                        new Caveats(
                                List.of(
                                        behind.formatted("partition 0", "55 s"),
                                        behind.formatted("partitions 1, 2", "200 ms"),
                                        "block 1 is damaged",
                                        "block 2 is damaged"),
                                List.of(),
                                List.of()));

        assertThat(err.toString().lines())
                .containsExactly(
                        "warning: "
                                + behind.formatted("partition 0", "55 s")
                                + " (and 1 more like it)",
                        "warning: block 1 is damaged",
                        "warning: block 2 is damaged");
    }
}
