package io.tempo.simulation;

import java.time.Instant;
import java.util.List;

/** The test's own access to the store of a deployment. No simulated fault affects it. */
public interface Storage {

    /** The keys that begin with a prefix, sorted. */
    List<String> keys(String prefix);

    byte[] read(String key);

    /** When an object was written, in simulated time. */
    Instant modified(String key);

    void write(String key, byte[] content);

    void delete(String key);
}
