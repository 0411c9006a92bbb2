package io.tempo.launcher;

import com.sun.management.OperatingSystemMXBean;

import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The one list of JVM options, for {@code java -jar} and for the container image. An option of the
 * user replaces only the default of its own kind: {@code -Xmx2g} keeps the compiler
 * settings and the start-up cache.
 *
 * @param given the user's options on the command line
 * @param inherited the user's options in environment variables, which every JVM reads by itself
 */
record JvmOptions(List<String> given, List<String> inherited) {

    private static final List<String> VARIABLES =
            List.of("JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS");

    private static final String HEAP = "-Xm[sx].*|-XX:(Max|Initial)(HeapSize|RAM).*";
    private static final String FIRST_HEAP = "-Xm[sn].*|-XX:(Initial(HeapSize|RAM)|MinHeapSize).*";
    private static final String COLLECTOR = "-XX:\\+Use(Serial|Parallel|G1|Z|Shenandoah|Epsilon)GC";
    private static final String REGION_COLLECTOR = "-XX:\\+Use(G1|Z|Shenandoah|Epsilon)GC";
    private static final String GENERATIONS = "-Xmn.*|-XX:.*(New|Survivor|Tenur|AdaptiveSize).*";
    private static final String COMPILER =
            "-XX:([-+]Tiered|Tier|CompileThreshold|InlineSmallCode|FreqInlineSize).*";
    private static final String CACHE = "-XX:(SharedArchiveFile|ArchiveClasses|AOT).*|-Xshare:.*";

    /** Options that have already opened a port, or taken a file or memory, when {@code main} runs. */
    private static final String BOUND =
            "-(javaagent|agentlib|agentpath|Xrun|Dcom\\.sun\\.management).*|-XX:(StartFlightRecording|\\+AlwaysPreTouch|AOTMode=record|AOTCacheOutput|ArchiveClassesAtExit).*";

    /** Flags with which the application answers and exits. */
    private static final String BRIEF_FLAG = "--?(h|help|version|health|config\\.verify)(=true)?";

    /** Without these the application prints warnings. */
    static final List<String> REQUIRED =
            List.of("--enable-native-access=ALL-UNNAMED", "--sun-misc-unsafe-memory-access=allow");

    /**
     * Before 25.0.5.1, the JVM's own code for Base64 corrupts the heap on malformed text
     * (CVE-2026-114938). Libraries may pass it what a client sent.
     */
    private static final String SAFE_BASE64 = "-XX:-UseBASE64Intrinsics";

    /**
     * The optimizing compiler waits for three times as many calls as by default, and inlines fewer
     * large methods. That spares it most of the start-up code and two fifths of its work, and the
     * longer profiles make the compiled code a tenth faster.
     */
    private static final List<String> LATE_COMPILER =
            List.of(
                    "-XX:Tier4InvocationThreshold=15000",
                    "-XX:Tier4MinInvocationThreshold=2000",
                    "-XX:Tier4CompileThreshold=40000",
                    "-XX:Tier4BackEdgeThreshold=120000",
                    "-XX:InlineSmallCode=1000",
                    "-XX:FreqInlineSize=100");

    /** Returns what the JIT compilers have freed. Only glibc can, and others need no warning. */
    private static final List<String> NATIVE_TRIMMING =
            List.of("-XX:TrimNativeHeapInterval=10000", "-Xlog:trimnative=off");

    private static final Runtime.Version FIRST_WITH_SAFE_BASE64 = Runtime.Version.parse("25.0.5.1");

    /**
     * The occupancy at which G1 starts to mark. Large columns make its adaptive threshold fall to
     * zero, so that it marks without pause. Java 27 deprecates the first option (JDK-8227106), and
     * gets neither, since the default of 45% is too low for a heap that is kept this full.
     */
    private static final List<String> FIXED_MARKING =
            List.of("-XX:InitiatingHeapOccupancyPercent=70", "-XX:-G1UseAdaptiveIHOP");

    private static final int FIXED_MARKING_DEPRECATED = 27;

    /**
     * G1 takes memory from the system as the live data grows, and returns it when the server is idle.
     * It also frees large columns without moving them, so its pauses do not grow with the heap.
     *
     * <p>G1 also grows the heap, by up to twice its size, when pauses exceed a share of the time:
     * 1 / (1 + GCTimeRatio) at half of the maximum heap, and proportionally less below. Growing
     * saves few pauses, since the young generation is limited, so that share is high.
     */
    private static final List<String> GROWING_HEAP =
            List.of(
                    "-XX:+UseG1GC",
                    "-XX:GCTimeRatio=3",
                    "-XX:MaxTenuringThreshold=1",
                    "-XX:G1PeriodicGCInterval=60000");

    /**
     * G1 resizes the heap to these ratios after each marking. By default it shrinks the heap only
     * below 30% occupancy, so the garbage of large columns makes it grow to its limit. With
     * less free space, markings follow each other at once, and the heap shrinks and grows in turn.
     */
    private static final int MIN_FREE_PERCENT = 30;

    private static final int MAX_FREE_PERCENT = 60;

    /**
     * Up to this size a server uses the serial collector. It needs less memory beside the heap than
     * G1, and unlike the parallel collector it returns memory after a full collection.
     */
    private static final long SMALL_HEAP_MEGABYTES = 1024;

    /** The young generation of such a server while it has little to do. */
    private static final long LEAST_YOUNG_MEGABYTES = 16;

    /** Enough for 100,000 spans a second; keeps the process below 1 GB of resident memory. */
    private static final long LEAST_HEAP_MEGABYTES = 640;

    /** Twice what ingest and queries need on a busy processor, so that collections are rare. */
    private static final long MEGABYTES_PER_PROCESSOR = 1408;

    /** A larger heap has no compressed references, and so no start-up cache. */
    private static final long MAX_HEAP_MEGABYTES = 30 << 10;

    /** The options that the user gave to this JVM. */
    static JvmOptions ofThisJvm() {
        List<String> inherited = inherited(System.getenv());
        List<String> given =
                new ArrayList<>(ManagementFactory.getRuntimeMXBean().getInputArguments());
        // Variables may hold passwords, which must not appear in the child's command line.
        inherited.forEach(given::remove);
        return new JvmOptions(given, inherited);
    }

    /** The options in the variables that a JVM reads. */
    static List<String> inherited(Map<String, String> environment) {
        List<String> options = new ArrayList<>();
        for (String variable : VARIABLES) {
            options.addAll(words(environment.getOrDefault(variable, "")));
        }
        return options;
    }

    /** Splits at white space outside quotes, and removes the quotes, as the JVM does. */
    static List<String> words(String text) {
        List<String> words = new ArrayList<>();
        Matcher word = Pattern.compile("(?:\"[^\"]*+\"|'[^']*+'|\\S)++").matcher(text);
        while (word.find()) {
            words.add(word.group().replaceAll("\"([^\"]*)\"|'([^']*)'", "$1$2"));
        }
        return words;
    }

    /** Whether a second JVM with the same options would conflict with the first. */
    boolean areBoundToThisJvm() {
        return has(BOUND);
    }

    /** A warning for a JVM that has only the user's options; empty if it needs none. */
    Optional<String> base64Warning(Runtime.Version java) {
        if (java.compareToIgnoreOptional(FIRST_WITH_SAFE_BASE64) >= 0 || has(SAFE_BASE64)) {
            return Optional.empty();
        }
        return Optional.of(
                "warning: Java %s corrupts its heap on malformed Base64 (CVE-2026-114938), and the server runs in this JVM with only your options: add %s, or use Java %s or newer"
                        .formatted(java, SAFE_BASE64, FIRST_WITH_SAFE_BASE64));
    }

    /** Whether the user has chosen a start-up cache, or switched caches off. */
    boolean nameACache() {
        return has(CACHE);
    }

    /** Whether these arguments of the application start a server. */
    static boolean isServer(List<String> arguments) {
        return (arguments.isEmpty() || arguments.get(0).matches("-.*|demo")) && !isBrief(arguments);
    }

    /** Whether they name one of the commands that share the HTTP client, and so most classes. */
    static boolean asksAServer(List<String> arguments) {
        return !arguments.isEmpty()
                && arguments.get(0).matches("query|status|pin|redact|export|import|analyse")
                && arguments.stream().noneMatch(argument -> argument.matches(BRIEF_FLAG));
    }

    /** Whether the process waits for others or ends soon, so that compiling well does not pay. */
    private static boolean isBrief(List<String> arguments) {
        for (String argument : arguments) {
            if (argument.matches(BRIEF_FLAG)) {
                return true;
            }
        }
        return !arguments.isEmpty() && arguments.get(0).matches("query|redact|token|help");
    }

    /** The demo has so few spans that the optimizing compiler would take half of its CPU time. */
    private static boolean isDemo(List<String> arguments) {
        return !arguments.isEmpty() && arguments.get(0).equals("demo");
    }

    /** The defaults, then the given options, for these arguments of the application. */
    List<String> withDefaults(List<String> arguments) {
        return withDefaults(arguments, Runtime.version().feature());
    }

    /** Likewise for a JVM of another feature version than this one. */
    List<String> withDefaults(List<String> arguments, int java) {
        List<String> options = new ArrayList<>();
        boolean brief = isBrief(arguments);
        long memory = memoryMegabytes();
        int processors = isServer(arguments) ? Runtime.getRuntime().availableProcessors() : 1;
        long heap = has(HEAP) ? givenHeap(memory) : defaultHeap(processors, memory);
        if (!has(HEAP)) {
            options.add("-Xmx" + heap + "m");
        }
        if (isServer(arguments) && heap > SMALL_HEAP_MEGABYTES && !has(COLLECTOR)) {
            options.addAll(GROWING_HEAP.stream().filter(option -> !has(kindOf(option))).toList());
            if (java < FIXED_MARKING_DEPRECATED) {
                options.addAll(FIXED_MARKING.stream().filter(option -> !has(kindOf(option))).toList());
            }
            options.addAll(freeRatios());
            if (!has("-Xmn.*|-XX:.*New(Size|Ratio).*")) {
                options.add("-XX:MaxNewSize=" + maxYoungMegabytes(heap) + "m");
            }
            if (!has(FIRST_HEAP)) {
                options.add("-Xms32m");
            }
        } else {
            boolean shrinks = isServer(arguments) && !has(COLLECTOR);
            if ((isServer(arguments) || !has(HEAP)) && !brief && !has(REGION_COLLECTOR) && !has(GENERATIONS)) {
                options.addAll(shrinks && !has(FIRST_HEAP) ? growingGenerations(heap) : generations(heap));
            }
            if (!has(COLLECTOR)) {
                options.add(brief || shrinks ? "-XX:+UseSerialGC" : "-XX:+UseParallelGC");
            }
        }
        options.addAll(threadLimits(Runtime.getRuntime().availableProcessors(), heap));
        // For commands too, which share the server's start-up cache.
        if (!has("-XX:.Use(CompactObjectHeaders|CompressedClassPointers)") && !nameACache()) {
            options.add("-XX:+UseCompactObjectHeaders");
        }
        if (isServer(arguments) && isLinux() && !has("-XX:TrimNativeHeapInterval=.*")) {
            options.addAll(NATIVE_TRIMMING);
        }
        if (!has(COMPILER)) {
            options.addAll(brief || isDemo(arguments) ? List.of("-XX:TieredStopAtLevel=1") : LATE_COMPILER);
        }
        options.addAll(REQUIRED);
        options.add(SAFE_BASE64);
        options.addAll(given);
        return options;
    }

    /**
     * On a large node, the JVM's threads would take more memory than a container with a small heap
     * has beside it. The server sizes its own pools by the same rule ({@code UsableProcessors}).
     */
    List<String> threadLimits(int processors, long heapMegabytes) {
        long usable = Math.max(4, heapMegabytes / 256);
        // By itself, the JVM collects on five eighths of the processors beyond the first eight.
        long collectors = Math.min(usable, 8 + (processors - 8) * 5 / 8);
        return Stream.of("-XX:ParallelGCThreads=" + collectors, "-XX:CICompilerCount=" + (3 + usable / 8))
                .filter(option -> usable < processors && !has(kindOf(option).replace("Parallel", ".*")))
                .toList();
    }

    /** A pattern for an option with any value or sign. */
    private static String kindOf(String option) {
        return option.replaceAll("=.*", "=.*").replace(":-", ":.");
    }

    /**
     * G1 would give all free regions to the young generation, and then grow the heap for each large
     * column. It does so until a full young generation fits beside the occupancy at which it marks,
     * so each MiB here adds about three to the heap of a compaction. With the default heap, this is
     * 64 MiB for each processor, and at least 128.
     */
    private static long maxYoungMegabytes(long heapMegabytes) {
        return Math.max(heapMegabytes / 22, Math.min(128, heapMegabytes / 11));
    }

    /** The JVM refuses a minimum above the maximum, so a user's minimum keeps the JVM's maximum. */
    private List<String> freeRatios() {
        if (has("-Xminf.*|-XX:MinHeapFreeRatio=.*")) {
            return List.of();
        }
        String min = "-XX:MinHeapFreeRatio=";
        if (has("-Xmaxf.*|-XX:MaxHeapFreeRatio=.*")) {
            int max = last("-XX:MaxHeapFreeRatio=(\\d{1,3})").map(m -> Integer.valueOf(m.group(1))).orElse(100);
            return List.of(min + Math.min(MIN_FREE_PERCENT, max));
        }
        return List.of(min + MIN_FREE_PERCENT, "-XX:MaxHeapFreeRatio=" + MAX_FREE_PERCENT);
    }

    /**
     * Like {@link #withDefaults}, with a heap that suits a container.
     *
     * @param limited whether the container has a memory limit
     */
    List<String> forImage(List<String> arguments, boolean limited) {
        List<String> options = new ArrayList<>();
        if (!isServer(arguments)) {
            // Commands run beside a server, in the memory that it leaves. Its options are not theirs.
            boolean readsBlocks = arguments.get(0).matches("blocks|export|import|analyse");
            options.addAll(
                    List.of("-Xms8m", readsBlocks ? "-XX:MaxRAMPercentage=25" : "-Xmx256m"));
        } else {
            if (limited && !has("-Xmx.*|-XX:Max(HeapSize|RAM).*")) {
                options.add("-XX:MaxRAMPercentage=" + heapPercentage(memoryMegabytes()));
            }
            options.addAll(given);
        }
        return new JvmOptions(options, inherited).withDefaults(arguments);
    }

    /** Of a container's limit. A busy server takes up to 250 MiB beside its heap. */
    private static int heapPercentage(long limitMegabytes) {
        return limitMegabytes < 640 ? 50 : 60;
    }

    /** Of the machine, or the limit of the container. */
    private static long memoryMegabytes() {
        return ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class).getTotalMemorySize() >> 20;
    }

    /** In MiB: at most a quarter of the memory, or half of it on a small machine. */
    static long defaultHeap(int processors, long memoryMegabytes) {
        long wanted = Math.min(MAX_HEAP_MEGABYTES, MEGABYTES_PER_PROCESSOR * processors);
        return Math.max(
                Math.min(LEAST_HEAP_MEGABYTES, memoryMegabytes / 2), Math.min(wanted, memoryMegabytes / 4));
    }

    /** The heap that the JVM makes of the user's options, in MiB. */
    private long givenHeap(long memoryMegabytes) {
        double memory = megabytes("-XX:MaxRAM=").orElse(memoryMegabytes);
        double percent = last("-XX:MaxRAMPercentage=(\\d+\\.?\\d*)").map(m -> Double.valueOf(m.group(1))).orElse(25.0);
        return megabytes("-Xmx|-XX:MaxHeapSize=").orElse((long) (memory * percent / 100));
    }

    private Optional<Long> megabytes(String option) {
        return last("(?:" + option + ")(\\d{1,18})([kKmMgGtT]?)").map(JvmOptions::megabytes);
    }

    private static long megabytes(Matcher size) {
        int unit = List.of("", "k", "m", "g", "t").indexOf(size.group(2).toLowerCase(Locale.ROOT));
        return Long.parseLong(size.group(1)) << (10 * unit) >> 20;
    }

    /**
     * A small young generation leaves most of the heap to live data. Objects that survive
     * one young collection are mostly columns, which would survive the next one too.
     */
    private static List<String> generations(long heapMegabytes) {
        return List.of(
                "-Xmn" + Math.max(1, heapMegabytes / 8) + "m",
                "-XX:-UseAdaptiveSizePolicy",
                "-XX:SurvivorRatio=6",
                "-XX:MaxTenuringThreshold=1");
    }

    /** As {@link #generations} under load. Each full collection sizes them by the live data. */
    private static List<String> growingGenerations(long heapMegabytes) {
        long young = Math.max(1, heapMegabytes / 8);
        return List.of(
                "-Xms" + Math.min(heapMegabytes, 3 * LEAST_YOUNG_MEGABYTES) + "m",
                "-XX:NewSize=" + Math.min(young, LEAST_YOUNG_MEGABYTES) + "m",
                "-XX:MaxNewSize=" + young + "m",
                "-XX:SurvivorRatio=6",
                "-XX:MaxTenuringThreshold=1",
                "-XX:-ShrinkHeapInSteps");
    }

    static boolean isLinux() {
        return System.getProperty("os.name").equals("Linux");
    }

    private boolean has(String kind) {
        return last(kind).isPresent();
    }

    /** The last option that matches, which is the one that the JVM takes. */
    private Optional<Matcher> last(String kind) {
        return Stream.concat(inherited.stream(), given.stream())
                .map(Pattern.compile(kind)::matcher)
                .filter(Matcher::matches)
                .reduce((earlier, later) -> later);
    }
}
