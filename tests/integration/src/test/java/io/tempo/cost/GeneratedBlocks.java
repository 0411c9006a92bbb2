package io.tempo.cost;

import io.tempo.simulation.Intercepts;
import io.tempo.simulation.Simulation;

import java.io.IOException;
import java.util.Map;

/**
 * Measures the requests on generated blocks. They need no server, but they need the simulated
 * clock: in real time, a cached index catalog would expire during a slow run and change what is
 * read.
 */
public final class GeneratedBlocks {

    private GeneratedBlocks() {}

    static void measure(Figures figures) throws IOException, InterruptedException {
        try (Simulation simulation = new Simulation(1, Scenario.START, Map.of())) {
            LongRangeIncidents.measure(simulation, figures);
            MovedRanges.measure(figures);
        }
    }

    /** The simulation names a host after its process, and there is none here. */
    @Intercepts(value = "io.tempo.core.config.schema.HostName", member = "get")
    public static String hostName() {
        return "generated-blocks";
    }
}
