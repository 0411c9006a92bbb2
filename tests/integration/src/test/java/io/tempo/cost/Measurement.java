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

/** The program that measures costs. */
public final class Measurement {

    enum Plan {
        /** Writes the costs of this mode to {@link #COSTS}. */
        MONOLITHIC,
        MICROSERVICES,
        /** Writes the costs of {@link GeneratedBlocks}. */
        GENERATED_BLOCKS,
        /** Writes a few costs, and again to {@link #REGRESSED_COSTS} with {@link Regressions}. */
        REGRESSIONS
    }

    private static final String COSTS = "costs.txt";
    static final String REGRESSED_COSTS = "regressed-costs.txt";

    /** Some of this many first queries scan blocks. */
    private static final int FEW_QUERIES = 5;

    private static final int ALL_QUERIES = Integer.MAX_VALUE;

    private static final Duration HOUR = Duration.ofHours(1);

    private Measurement() {}

    /** Waits until a JVM from {@link #start} has ended, and reads its costs. */
    static Figures await(ChildJvm jvm, Path folder) throws IOException {
        if (jvm.awaitEnd(Duration.ofMinutes(15)) != 0) {
            throw new AssertionError(jvm.toString());
        }
        return Figures.read(folder.resolve(COSTS));
    }

    /** Runs a plan in a JVM of its own, which writes its files into a folder. */
    static ChildJvm start(Plan plan, Path folder) {
        return ChildJvm.of(Measurement.class, plan.name(), folder.toString())
                .options(
                        // What escape analysis removes depends on when a method is compiled.
                        "-XX:TieredStopAtLevel=1",
                        "-XX:+UseSerialGC",
                        "-Xms640m",
                        "-Xmx640m",
                        // For speed: no full GC for new code or classes, and fewer page faults.
                        "-XX:ReservedCodeCacheSize=256m",
                        "-XX:MetaspaceSize=256m",
                        "-XX:+UseTransparentHugePages",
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
                        // After five idle seconds, a server would allocate for a new connection.
                        "-Dhttp.keepAlive.time.server=3600",
                        // These record stack traces at random, or by real time.
                        "-Dio.netty.leakDetection.level=disabled",
                        "-Dcom.linecorp.armeria.verboseExceptions=never")
                .start(folder.resolve("output.log"));
    }

    public static void main(String[] arguments) throws ReflectiveOperationException {
        // The servers' threads would keep the JVM alive.
        Thread.currentThread()
                .setUncaughtExceptionHandler((_, failure) -> {
                    Throwable cause = failure.getCause() == null ? failure : failure.getCause();
                    cause.printStackTrace();
                    System.exit(1);
                });
        Loader loader = new Loader(Plan.valueOf(arguments[0]));
        LongSupplier classLoading = loader.allocatedBytes::get;
        loader.loadClass(Measurement.class.getName())
                .getMethod("run", String.class, Path.class, LongSupplier.class)
                .invoke(null, arguments[0], Path.of(arguments[1]), classLoading);
        System.exit(0);
    }

    /** Runs in the {@link Loader}. */
    public static void run(String plan, Path folder, LongSupplier classLoading)
            throws IOException, InterruptedException {
        Meter.exclude(classLoading);
        Figures figures = new Figures();
        switch (Plan.valueOf(plan)) {
            case MONOLITHIC -> {
                warmUp(Mode.MONOLITHIC, ALL_QUERIES);
                Workload wide = Workload.wide(Scenario.START, 60);
                try (Scenario scenario = new Scenario(Mode.MONOLITHIC, wide, figures)) {
                    scenario.ingest();
                }
                measureNarrow(Mode.MONOLITHIC, ALL_QUERIES, figures);
                measureLimitedPages(Mode.MONOLITHIC, figures);
            }
            case MICROSERVICES -> {
                warmUp(Mode.MICROSERVICES, ALL_QUERIES);
                measureNarrow(Mode.MICROSERVICES, ALL_QUERIES, figures);
                measureLimitedPages(Mode.MICROSERVICES, figures);
            }
            case GENERATED_BLOCKS -> GeneratedBlocks.measure(figures);
            case REGRESSIONS -> {
                warmUp(Mode.MONOLITHIC, FEW_QUERIES);
                measureNarrow(Mode.MONOLITHIC, FEW_QUERIES, figures);
                Regressions.enable();
                Figures regressed = new Figures();
                measureNarrow(Mode.MONOLITHIC, FEW_QUERIES, regressed);
                regressed.write(folder.resolve(REGRESSED_COSTS), "");
            }
        }
        figures.write(folder.resolve(COSTS), "");
    }

    /** The first run of any code allocates for its constants and lambdas. */
    private static void warmUp(Mode mode, int queries) throws IOException {
        Workload small = Workload.narrow(Scenario.START, 50);
        try (Scenario scenario = new Scenario(mode, small, new Figures())) {
            scenario.ingest();
            scenario.idle(Duration.ofMinutes(1));
            scenario.ingestRest();
            // A page runs nearly the same code with each filter.
            small.queries().keySet().stream()
                    .filter(name -> !name.matches(".*page .*, a (service|merchant).*"))
                    .limit(queries)
                    .forEach(scenario::warmUp);
        }
    }

    private static void measureNarrow(Mode mode, int queries, Figures figures) throws IOException {
        Workload narrow = Workload.narrow(Scenario.START, 200);
        try (Scenario scenario = new Scenario(mode, narrow, figures)) {
            scenario.ingest();
            scenario.idle(HOUR);
            scenario.ingestRest();
            narrow.queries().keySet().stream().limit(queries).forEach(scenario::query);
        }
    }

    /** Measures the limited pages on three times the traces, which shows what still grows. */
    private static void measureLimitedPages(Mode mode, Figures figures) throws IOException {
        Workload larger = Workload.narrow(Scenario.START, 600);
        Figures all = new Figures();
        try (Scenario scenario = new Scenario(mode, larger, all)) {
            scenario.ingest();
            all.values().clear();
            scenario.ingestRest();
            larger.queries().keySet().stream()
                    .filter(name -> name.startsWith(Workload.LIMITED))
                    .forEach(scenario::query);
        }
        figures.values().putAll(all.values());
    }

    private static final class Loader extends InterceptingLoader {
        private static final ThreadMXBean THREADS =
                (ThreadMXBean) ManagementFactory.getThreadMXBean();
        private static final ScopedValue<Boolean> LOADING = ScopedValue.newInstance();

        static {
            registerAsParallelCapable();
        }

        final AtomicLong allocatedBytes = new AtomicLong();

        Loader(Plan plan) throws ClassNotFoundException {
            super(
                    CostInterceptors.class,
                    plan == Plan.GENERATED_BLOCKS ? GeneratedBlocks.class : Regressions.class);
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
