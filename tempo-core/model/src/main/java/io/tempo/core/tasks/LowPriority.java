package io.tempo.core.tasks;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.ValueLayout;
import java.util.concurrent.ThreadFactory;

/**
 * Scheduling priorities below that of ingest. Java's own priorities have no effect on Linux, where
 * each thread has a niceness that {@code setpriority(2)} changes.
 */
public enum LowPriority {
    /** A third of the CPU time of other busy threads, so that block writers keep up with ingest. */
    QUERIES(5),

    /**
     * A tenth of the CPU time of other busy threads. Less would delay garbage collection, which
     * waits for every thread to reach a safepoint.
     */
    COMPACTION(10);

    private static final Logger LOG = LoggerFactory.getLogger(LowPriority.class);
    private static final int PRIO_PROCESS = 0;
    private static final int CALLING_THREAD = 0;

    private final int niceness;

    LowPriority(int niceness) {
        this.niceness = niceness;
    }

    /** Makes the platform threads of a factory run with this priority. */
    public ThreadFactory of(ThreadFactory threads) {
        return task ->
                threads.newThread(
                        () -> {
                            applyToThisThread();
                            task.run();
                        });
    }

    /** Lowers the priority of the calling platform thread; does nothing on other systems. */
    @SuppressWarnings("restricted") // the application is started with native access
    public void applyToThisThread() {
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
                                    .invokeExact(PRIO_PROCESS, CALLING_THREAD, niceness);
            LOG.debug("setpriority: {}", result);
        } catch (Throwable e) {
            LOG.debug("cannot lower the priority of a thread", e);
        }
    }
}
