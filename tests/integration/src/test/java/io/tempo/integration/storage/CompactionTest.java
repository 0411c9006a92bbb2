package io.tempo.integration.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.model.TraceId;
import io.tempo.integration.Load;
import io.tempo.integration.TempoClient;
import io.tempo.integration.TestTempo;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A single process merges its blocks while it takes spans and answers queries. */
@Timeout(300)
class CompactionTest {

    private static final int MERGES = 2;

    private static final Pattern COMPLETED =
            Pattern.compile("tempo_backend_scheduler_jobs_completed_total\\{.*} ([0-9.]+)");

    @TempDir private static Path folder;

    @Test
    void answersAreExactWhileBlocksAreMerged() throws Exception {
        String trace =
                """
                backend: local
                    local: {path: %s/blocks}
                    blocklist_poll: 500ms
                """
                        .formatted(folder);
        String more =
                """
                live_store:
                  wal: {path: %s/live}
                  max_block_duration: 300ms
                  max_trace_idle: 100ms
                  flush_check_period: 100ms
                  complete_block_timeout: 500ms
                  block_reclaim_grace: 500ms
                backend_scheduler:
                  maintenance_interval: 500ms
                  provider: {compaction: {min_cycle_interval: 100ms}}
                backend_worker:
                  backoff: {max_period: 100ms}
                """
                        .formatted(folder);
        try (TestTempo tempo = TestTempo.startOn(trace, more);
                TempoClient client = tempo.client()) {
            Load load = new Load(7);
            do {
                try (Load.Senders senders = load.start(client, 1, 5)) {
                    long before = spans(load.acknowledged());
                    long counted = client.count("{}");
                    senders.join();
                    assertThat(counted).isBetween(before, spans(load.acknowledged()));
                }
                load.check(client.search("{}"), load.acknowledged());
            } while (merges(tempo) < MERGES);
            load.checkById(client);
            assertThat(tempo.get("/status/backendscheduler").body()).contains("compaction");
        }
    }

    private static long spans(Map<TraceId, Integer> traces) {
        return traces.values().stream().mapToLong(Integer::longValue).sum();
    }

    private static double merges(TestTempo tempo) throws Exception {
        Matcher completed = COMPLETED.matcher(tempo.get("/metrics").body());
        return completed.find() ? Double.parseDouble(completed.group(1)) : 0;
    }
}
