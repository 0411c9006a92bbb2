package io.tempo.simulation;

import java.time.Instant;

/** Background work of a process, which advances only when the simulation runs it. */
interface Task {

    /** The name of its thread or periodic task. */
    String name();

    boolean isDue(Instant now);

    /** Does the work up to the next point at which its thread would wait. */
    void step();
}
