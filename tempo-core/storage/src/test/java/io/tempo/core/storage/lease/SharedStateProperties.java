package io.tempo.core.storage.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.storage.ObjectStore;
import io.tempo.core.testing.MemoryObjectStore;

import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Random;

/**
 * Two processes never hold the lease at once, even if they stop, sleep or have their clocks set.
 */
class SharedStateProperties {

    private static final int STEPS = 400;

    @Property(tries = 60)
    void oneAtATimeHasTheLeaseAndNoChangeIsLost(@ForAll long seed) throws IOException {
        Random random = new Random(seed);
        ObjectStore store = new MemoryObjectStore();
        List<SimulatedProcess> all =
                List.of(
                        new SimulatedProcess(store, "a"),
                        new SimulatedProcess(store, "b"),
                        new SimulatedProcess(store, "c"));
        int done = 0;
        int changes = 0;
        for (int step = 0; step < STEPS; step++) {
            SimulatedProcess process = all.get(random.nextInt(all.size()));
            switch (random.nextInt(6)) {
                case 0 -> pass(all, random);
                case 1 -> {
                    if (process.lease != null && isDone(process)) {
                        done++;
                    }
                }
                case 2 -> {
                    process.shared.update(s -> s.put("changes", s.path("changes").asInt() + 1));
                    changes++;
                }
                case 3 -> process.setClock(Duration.ofSeconds(random.nextInt(1000)));
                default -> process.turn();
            }
            assertThat(all.stream().filter(p -> p.lease != null && p.lease.isHeld()).count())
                    .isLessThanOrEqualTo(1);
        }
        assertThat(all.getFirst().shared.state().path("done").size()).isEqualTo(done);
        assertThat(all.getFirst().shared.state().path("changes").asInt()).isEqualTo(changes);
    }

    /** The same time for all; some machines sleep meanwhile. */
    private static void pass(List<SimulatedProcess> all, Random random) {
        Duration time = Duration.ofSeconds(random.nextInt(100));
        for (SimulatedProcess process : all) {
            if (random.nextInt(5) == 0) {
                process.sleep(time);
            } else {
                process.pass(time);
            }
        }
    }

    private static boolean isDone(SimulatedProcess process) throws IOException {
        try {
            process.act("x");
            return true;
        } catch (LeaseLostException e) {
            return false;
        }
    }
}
