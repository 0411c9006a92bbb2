package io.tempo.backend.worker;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.ValueLayout;

/**
 * Lowers a thread's scheduling priority. Java's own priorities have no effect on Linux, where each
 * thread has a niceness that {@code setpriority(2)} changes.
 */
final class LowPriority {

    private static final Logger LOG = LoggerFactory.getLogger(LowPriority.class);
    private static final int PRIO_PROCESS = 0;
    private static final int CALLING_THREAD = 0;

    /**
     * A tenth of the CPU time of other busy threads. Less would delay garbage collection, which
     * waits for every thread to reach a safepoint.
     */
    private static final int NICENESS = 10;

    private LowPriority() {}

    /** Lowers the priority of the calling platform thread; does nothing on other systems. */
    @SuppressWarnings("restricted") // the application is started with native access
    static void ofThisThread() {
        if (!System.getProperty("os.name").equals("Linux")) {
            return;
        }
        try {
            Linker linker = Linker.nativeLinker();
            int result =
                    (int)
                            linker.downcallHandle(
                                            linker.defaultLookup().findOrThrow("setpriority"),
                                            FunctionDescriptor.of(
                                                    ValueLayout.JAVA_INT,
                                                    ValueLayout.JAVA_INT,
                                                    ValueLayout.JAVA_INT,
                                                    ValueLayout.JAVA_INT))
                                    .invokeExact(PRIO_PROCESS, CALLING_THREAD, NICENESS);
            LOG.debug("setpriority: {}", result);
        } catch (Throwable e) {
            LOG.debug("cannot lower the priority of compaction", e);
        }
    }
}
