package io.tempo.integration.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.Seeds;
import io.tempo.integration.ChildTempo;
import io.tempo.integration.Load;
import io.tempo.integration.TempoClient;
import io.tempo.integration.TestTempo;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.Random;

/** A process that ends under load, in order or not, has lost nothing that it acknowledged. */
@FullSuite
class KillTest {

    private static final int THREADS = 4;
    private static final int ENOUGH_REQUESTS = 1000;

    private final Random random = new Random(Seeds.ofRun());

    @TempDir private Path folder;

    @Test
    void killedAtAnyMomentItLosesNothingAcknowledged() throws Exception {
        Load load = new Load(1);
        for (int round = 0; round < 2; round++) {
            long requests = load.acknowledgedRequests() + moment();
            try (ChildTempo tempo = ChildTempo.start(folder);
                    Load.Senders senders = load.start(tempo.client(), THREADS, ENOUGH_REQUESTS)) {
                senders.awaitAcknowledged(requests);
                tempo.kill();
                senders.join();
            }
        }
        checkAfterRestart(load);
    }

    @Test
    void toldToStopItEndsInTimeAndLosesNothing() throws Exception {
        Load load = new Load(2);
        try (ChildTempo tempo = ChildTempo.start(folder);
                Load.Senders senders = load.start(tempo.client(), THREADS, ENOUGH_REQUESTS)) {
            senders.awaitAcknowledged(moment());
            assertThat(tempo.terminate()).as("exit code").isZero();
            senders.join();
        }
        checkAfterRestart(load);
    }

    /** A number of requests after which to strike: while blocks are cut, written and flushed. */
    private int moment() {
        return random.nextInt(20, 200);
    }

    private void checkAfterRestart(Load load) throws Exception {
        try (TestTempo tempo = TestTempo.start(folder);
                TempoClient client = tempo.client()) {
            load.check(client.search("{}"), load.acknowledged());
            load.checkById(client);

            load.retry(client);
            assertThat(client.count("{}")).as("retries count once").isEqualTo(load.sentSpans());
        }
    }
}
