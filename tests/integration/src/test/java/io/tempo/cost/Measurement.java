package io.tempo.cost;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.sun.management.ThreadMXBean;

import io.tempo.benchmarks.Workload;
import io.tempo.core.testing.ChildJvm;
import io.tempo.simulation.Deployment.Mode;
import io.tempo.simulation.InterceptingLoader;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/** The program that measures costs. */
public final class Measurement {

    enum Plan {
        /** Writes all costs to {@link #COSTS}. */
        BUDGETS,
        /** Writes a few there, and to {@link #REGRESSED_COSTS} with the {@link Regressions}. */
        REGRESSIONS
    }

    static final String COSTS = "costs.txt";
    static final String REGRESSED_COSTS = "regressed-costs.txt";

    /** Some of this many first queries scan blocks. */
    private static final int FEW_QUERIES = 5;

    private static final Duration HOUR = Duration.ofHours(1);

    private Measurement() {}

    /** Runs a plan in a JVM of its own, which writes its files into a folder. */
    static void await(Plan plan, Path folder) {
        try (ChildJvm jvm = start(plan, folder)) {
            if (jvm.awaitEnd(Duration.ofMinutes(15)) != 0) {
                throw new AssertionError(jvm.toString());
            }
        }
    }

    private static ChildJvm start(Plan plan, Path folder) {
        return ChildJvm.of(Measurement.class, plan.name(), folder.toString())
                .options(
                        // What escape analysis removes depends on when a method is compiled.
                        "-XX:TieredStopAtLevel=1",
                        "-XX:+UseSerialGC",
                        "-Xms1g",
                        "-Xmx1g",
                        "-XX:-UseCompactObjectHeaders",
                        "-XX:ActiveProcessorCount=2",
                        // A thread's count can be off by one buffer while it takes the next.
                        "-XX:TLABSize=32k",
                        "-XX:-ResizeTLAB",
                        "-XX:SoftRefLRUPolicyMSPerMB=1000000",
                        // Otherwise the 128th call of a method handle generates a class.
                        "-Djava.lang.invoke.MethodHandle.CUSTOMIZE_THRESHOLD=-1",
                        "-Duser.timezone=UTC",
                        "-Duser.language=en",
                        "-Duser.country=US",
                        "-Dio.netty.jfr.enabled=false",
                        // These record stack traces at random, or by real time.
                        "-Dio.netty.leakDetection.level=disabled",
                        "-Dcom.linecorp.armeria.verboseExceptions=never")
                .start(folder.resolve("output.log"));
    }

    public static void main(String[] arguments) throws ReflectiveOperationException {
        // The servers' threads would keep the JVM alive.
        Thread.currentThread()
                .setUncaughtExceptionHandler(
                        (_, failure) -> {
                            Throwable cause =
                                    failure.getCause() == null ? failure : failure.getCause();
                            cause.printStackTrace();
                            System.exit(1);
                        });
        Loader loader = new Loader();
        LongSupplier classLoading = loader.allocatedBytes::get;
        loader.loadClass(Measurement.class.getName())
                .getMethod("run", String.class, Path.class, LongSupplier.class)
                .invoke(null, arguments[0], Path.of(arguments[1]), classLoading);
        System.exit(0);
    }

    /** Runs in the {@link Loader}. */
    public static void run(String plan, Path folder, LongSupplier classLoading) throws IOException {
        Meter.exclude(classLoading);
        Workload narrow = Workload.narrow(Scenario.START, 200);
        switch (Plan.valueOf(plan)) {
            case BUDGETS -> measureAll(narrow).write(folder.resolve(COSTS), "");
            case REGRESSIONS -> {
                warmUp(Mode.MONOLITHIC, FEW_QUERIES);
                measureFew(narrow).write(folder.resolve(COSTS), "");
                Regressions.enable();
                measureFew(narrow).write(folder.resolve(REGRESSED_COSTS), "");
            }
        }
    }

    /** The first run of any code allocates for its constants and lambdas. */
    private static void warmUp(Mode mode, int queries) throws IOException {
        Workload small = Workload.narrow(Scenario.START, 50);
        try (Scenario scenario = new Scenario(mode, small, new Figures())) {
            scenario.ingest();
            scenario.idle(Duration.ofMinutes(5));
            scenario.ingestRest();
            queriesOf(small, mode).limit(queries).forEach(scenario::warmUp);
        }
    }

    private static Figures measureAll(Workload narrow) throws IOException {
        // Queries in microservices mode also run nearly all the code of monolithic ones.
        warmUp(Mode.MONOLITHIC, FEW_QUERIES);
        warmUp(Mode.MICROSERVICES, Integer.MAX_VALUE);
        Figures figures = new Figures();
        Workload wide = Workload.wide(Scenario.START, 60);
        try (Scenario scenario = new Scenario(Mode.MONOLITHIC, wide, figures)) {
            scenario.ingest();
        }
        for (Mode mode : Mode.values()) {
            measureNarrow(mode, narrow, Integer.MAX_VALUE, figures);
        }
        return figures;
    }

    private static Figures measureFew(Workload narrow) throws IOException {
        Figures figures = new Figures();
        measureNarrow(Mode.MONOLITHIC, narrow, FEW_QUERIES, figures);
        return figures;
    }

    private static void measureNarrow(Mode mode, Workload narrow, int queries, Figures figures)
            throws IOException {
        try (Scenario scenario = new Scenario(mode, narrow, figures)) {
            scenario.ingest();
            scenario.idle(HOUR);
            scenario.ingestRest();
            queriesOf(narrow, mode).limit(queries).forEach(scenario::query);
        }
    }

    /** Pages take most of the time, so each of their two filters is measured in one mode. */
    private static Stream<String> queriesOf(Workload workload, Mode mode) {
        String leftOut = mode == Mode.MONOLITHIC ? "a merchant" : "a service";
        return workload.queries().keySet().stream()
                .filter(name -> !name.matches("page .*, " + leftOut));
    }

    private static final class Loader extends InterceptingLoader {
        private static final ThreadMXBean THREADS =
                (ThreadMXBean) ManagementFactory.getThreadMXBean();
        private static final ScopedValue<Boolean> LOADING = ScopedValue.newInstance();

        static {
            registerAsParallelCapable();
        }

        final AtomicLong allocatedBytes = new AtomicLong();

        Loader() throws ClassNotFoundException {
            super(CostInterceptors.class, Regressions.class);
        }

        /**
         * Makes weak references soft, so that the time of a garbage collection does not decide what
         * is built again. Both names have the same length, so the class file stays valid.
         */
        @Override
        protected byte[] transform(byte[] classFile) {
            return new String(classFile, ISO_8859_1)
                    .replace("java/lang/ref/WeakReference", "java/lang/ref/SoftReference")
                    .getBytes(ISO_8859_1);
        }

        /** Counts its allocation, which depends on the class path and is no cost of the product. */
        @Override
        protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            if (LOADING.isBound()) {
                return super.loadClass(name, resolve);
            }
            long before = THREADS.getCurrentThreadAllocatedBytes();
            try {
                return ScopedValue.where(LOADING, true).call(() -> super.loadClass(name, resolve));
            } finally {
                allocatedBytes.addAndGet(THREADS.getCurrentThreadAllocatedBytes() - before);
            }
        }
    }
}
