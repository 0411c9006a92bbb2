package io.tempo.backend.scheduler;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.server.Server;

import io.tempo.backend.job.BlockJob;
import io.tempo.backend.job.BlockJobResult;

import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/**
 * Several processes maintain the same blocks and are killed, paused and restarted, while the store
 * fails at random and the clock jumps. Queries always find exactly the received spans.
 */
class RandomFaultsProperties {

    private final Simulation world = new Simulation();
    private final List<Simulation.Server> servers = new ArrayList<>();
    private final List<Long> received = new ArrayList<>();

    /** A worker that may come back after a long pause. */
    private record Begun(Simulation.Server worker, BlockJob job) {}

    private final List<Begun> begun = new ArrayList<>();
    private Random random;

    @Property(tries = 10)
    void queriesFindWhatWasReceived(@ForAll long seed, @ForAll boolean limitsRewrites)
            throws IOException {
        if (limitsRewrites) {
            world.objects.limitRewrites();
        }
        random = new Random(seed);
        for (int step = 0; step < 60; step++) {
            double failing = random.nextInt(4) == 0 ? 0.2 : 0;
            world.objects.failWhen((operation, key) -> fail(failing, operation, key));
            world.objects.loseAnswerWhen((operation, key) -> fail(failing, operation, key));
            try {
                step();
            } catch (IOException e) {
                // A real caller would retry.
            }
            world.objects.heal();
            if (step % 20 == 19) {
                assertThat(world.spans()).as("step %d", step).isEqualTo(received);
            }
        }
        Simulation.Server last = world.new Server("last");
        for (int i = 0; i < 4; i++) {
            world.pass(Duration.ofHours(13));
            turn(last);
            last.workAll();
        }
        assertThat(last.scheduler.isActive()).isTrue();
        assertThat(world.spans()).isEqualTo(received);
    }

    private void fail(double share, String operation, String key) throws IOException {
        if (random.nextDouble() < share) {
            throw new IOException("no " + operation + " of " + key);
        }
    }

    private Simulation.Server server() {
        if (servers.size() < 2) {
            servers.add(world.new Server("server " + random.nextInt(1000)));
        }
        return servers.get(random.nextInt(servers.size()));
    }

    private void step() throws IOException {
        switch (random.nextInt(12)) {
            case 0, 1, 2 -> receive();
            case 3, 4, 5 -> turn(server());
            case 6 -> begin(server());
            case 7 -> end();
            case 8 -> world.pass(Duration.ofMinutes(1 + random.nextInt(120)));
            case 9 -> servers.remove(server()); // killed without releasing the lease
            case 10 -> world.clock.advance(Duration.ofDays(random.nextInt(-20, 20)));
            default -> server().workAll();
        }
    }

    private void receive() throws IOException {
        long span = received.size() + 1L;
        world.objects.heal(); // an unacknowledged block would not count
        world.block(span);
        received.add(span);
    }

    private static void turn(Simulation.Server server) throws IOException {
        server.turn();
        server.poller.poll();
    }

    private void begin(Simulation.Server server) throws IOException {
        server.scheduler.next(server.name).ifPresent(job -> begun.add(new Begun(server, job)));
    }

    /** Reports to the current lease holder. */
    private void end() throws IOException {
        if (!begun.isEmpty()) {
            Begun old = begun.remove(random.nextInt(begun.size()));
            BlockJobResult result = old.worker.rewriter.run(old.job);
            server().scheduler.report(old.job.id(), result);
        }
    }
}
