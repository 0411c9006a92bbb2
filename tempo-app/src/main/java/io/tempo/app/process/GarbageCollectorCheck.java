package io.tempo.app.process;

import com.sun.management.HotSpotDiagnosticMXBean;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.lang.management.ManagementFactory;

/** Warns of JVM options with which the heap circuit breaker cannot protect the process. */
final class GarbageCollectorCheck {
    private static final Logger LOG = LoggerFactory.getLogger(GarbageCollectorCheck.class);

    private GarbageCollectorCheck() {}

    static void warn() {
        if (isOn("UseShenandoahGC")) {
            LOG.warn(
                    "with -XX:+UseShenandoahGC, large queries can exhaust the heap before they are"
                            + " paused; use the Parallel, Serial, G1 or Z collector");
        }
        if (isOn("DisableExplicitGC")) {
            LOG.warn(
                    "with -XX:+DisableExplicitGC, queries can stay paused after the heap was nearly"
                            + " full; remove this option");
        }
    }

    private static boolean isOn(String option) {
        try {
            var jvm = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
            return jvm != null && Boolean.parseBoolean(jvm.getVMOption(option).getValue());
        } catch (IllegalArgumentException unknownToThisJvm) {
            return false;
        }
    }
}
