package io.tempo.backend.worker;

import com.sun.management.OperatingSystemMXBean;

import java.lang.management.ManagementFactory;
import java.util.function.DoubleSupplier;

/**
 * The share of the machine's or container's processors, from 0 to 1, that other threads and
 * processes have used since the last call. For one thread.
 */
public final class OthersLoad implements DoubleSupplier {

    private long lastNanos = System.nanoTime();
    private long lastOwnNanos;

    /** Negative where the JVM cannot tell. */
    @Override
    public double getAsDouble() {
        var system = (OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
        long now = System.nanoTime();
        long own = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
        double there = (double) (now - lastNanos) * system.getAvailableProcessors();
        double load = system.getCpuLoad() - (own - lastOwnNanos) / there;
        lastNanos = now;
        lastOwnNanos = own;
        return load;
    }
}
