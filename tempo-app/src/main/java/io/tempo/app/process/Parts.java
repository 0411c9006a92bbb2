package io.tempo.app.process;

import io.tempo.core.server.Readiness;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.stream.Stream;

/**
 * The parts of a process that have been started, in the order in which they stop: first what takes
 * in data or work, then what answers; of each kind the last one that was started first.
 */
final class Parts {

    private static final Logger log = LoggerFactory.getLogger(Parts.class);

    private final Deque<Part> intake = new ArrayDeque<>();
    private final Deque<Part> serving = new ArrayDeque<>();

    private record Part(Readiness.Service service, AutoCloseable closeable) {}

    /** Adds a part that stops while the process still answers. */
    synchronized void intake(Readiness.Service service, AutoCloseable part) {
        intake.push(new Part(service, part));
    }

    /** Adds a part that others need until they have stopped. */
    synchronized void serving(Readiness.Service service, AutoCloseable part) {
        serving.push(new Part(service, part));
    }

    /** The names in the order of stopping. */
    synchronized List<String> names() {
        return Stream.concat(intake.stream(), serving.stream())
                .map(part -> part.service().name())
                .toList();
    }

    /**
     * Stops all, whatever becomes of one of them.
     *
     * @param level of the line with their times
     */
    synchronized void stop(Level level) {
        List<String> stopped = new ArrayList<>();
        for (Deque<Part> parts : List.of(intake, serving)) {
            while (!parts.isEmpty()) {
                stopped.add(stop(parts.pop()));
            }
        }
        if (!stopped.isEmpty()) {
            log.atLevel(level).log("stopped {}", String.join(", ", stopped));
        }
    }

    private static String stop(Part part) {
        Readiness.Service service = part.service();
        service.set(Readiness.State.STOPPING);
        long began = System.nanoTime();
        try {
            part.closeable().close();
        } catch (Exception e) {
            log.error("failed to stop {}", service.name(), e);
        }
        return service.name() + " in " + (System.nanoTime() - began) / 1_000_000 + " ms";
    }
}
