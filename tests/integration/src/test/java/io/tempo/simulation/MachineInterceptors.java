package io.tempo.simulation;

import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Clock;
import java.time.Instant;
import java.util.Collection;
import java.util.UUID;
import java.util.function.ToDoubleFunction;

/** The clocks, random numbers and size of a simulated machine. */
public final class MachineInterceptors {

    private static final StackWalker STACK =
            StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE);

    private MachineInterceptors() {}

    @Intercepts("java.lang.System")
    public static long nanoTime() {
        return Simulation.active().nanoTime();
    }

    @Intercepts("java.lang.System")
    public static long currentTimeMillis() {
        return systemUtc().millis();
    }

    @Intercepts("java.time.Instant")
    public static Instant now() {
        return systemUtc().instant();
    }

    @Intercepts(value = "java.time.Clock", member = "systemUTC")
    public static Clock systemUtc() {
        return Simulation.active().currentClock();
    }

    @Intercepts(value = "java.util.UUID", member = "randomUUID")
    public static UUID randomUuid() {
        return Simulation.active().nextUuid(STACK.getCallerClass().getName());
    }

    /** These are the seeds of hash tables, which the product draws once for each JVM. */
    @Intercepts("java.security.SecureRandom")
    public static long nextLong(SecureRandom random) {
        return 0x9e3779b97f4a7c15L;
    }

    @Intercepts("io.tempo.core.config.schema.HostName")
    public static String get() {
        return Simulation.active().current().name();
    }

    @Intercepts("java.lang.ProcessHandle")
    public static long pid(ProcessHandle process) {
        return Simulation.active().current().pid();
    }

    @Intercepts("java.lang.Runtime")
    public static int availableProcessors(Runtime runtime) {
        return 2;
    }

    @Intercepts("java.lang.Runtime")
    public static long maxMemory(Runtime runtime) {
        return 2L << 30;
    }

    /** No other program keeps the machine busy. */
    @Intercepts(
            value = "java.util.function.ToDoubleFunction",
            in = "io.tempo.backend.worker.JobPacing")
    public static double applyAsDouble(ToDoubleFunction<Collection<Thread>> load, Object own) {
        return 0;
    }

    @Intercepts(value = "java.lang.System", in = "io.tempo.core.model.SizeThresholds")
    public static String getProperty(String name) {
        return Simulation.active().size(name.substring(name.lastIndexOf('.') + 1));
    }

    /** The metrics of the JVM register listeners that would outlive a simulated process. */
    @Intercepts("io.tempo.app.process.Shell")
    public static void bindMetrics(Object shell) {}

    /** The libraries belong to the JVM, and must not be unpacked into a folder of one process. */
    @Intercepts("io.tempo.app.process.NativeLibraries")
    public static void load(Path folder) {}
}
