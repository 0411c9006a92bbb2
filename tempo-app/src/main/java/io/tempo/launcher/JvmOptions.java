package io.tempo.launcher;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

/**
 * The options that the application's JVM gets: those given by the user, and ours where the user
 * gave none.
 */
final class JvmOptions {

    /** The command that asks a server and ends. */
    static final String QUERY = "query";

    /** Where JVMs look for options themselves. */
    private static final List<String> VARIABLES =
            List.of("JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS");

    private static final String HEAP = "-Xm[sx].*|-XX:(Max|Initial)(HeapSize|RAM).*";
    private static final String COLLECTOR = "-XX:\\+Use(Serial|Parallel|G1|Z|Shenandoah|Epsilon)GC";
    private static final String ARCHIVE = "-XX:(SharedArchiveFile|AOT).*|-Xshare:.*";

    private static final String JVM_PROPERTY =
            "-D(com\\.sun\\.management|java\\.system\\.class\\.loader|jdk\\.module).*";

    private static final String GENERATIONS = "-Xmn.*|-XX:.*(New|Survivor|Tenur|AdaptiveSize).*";
    private static final String COMPILER =
            "-XX:([-+]Tiered|Tier|CompileThreshold|InlineSmallCode|FreqInlineSize).*";

    /**
     * The optimizing compiler waits for three times as many calls as by default. That spares it
     * most of a server's start, and what it compiles later is faster by a tenth, since it has seen
     * more of it. It also inlines fewer large methods, which spares it two fifths of its work.
     */
    private static final List<String> LATE_COMPILER =
            List.of(
                    "-XX:Tier4InvocationThreshold=15000",
                    "-XX:Tier4MinInvocationThreshold=2000",
                    "-XX:Tier4CompileThreshold=40000",
                    "-XX:Tier4BackEdgeThreshold=120000",
                    "-XX:InlineSmallCode=1000",
                    "-XX:FreqInlineSize=100");

    /** Enough for 100,000 spans a second. */
    private static final long HEAP_MEGABYTES = 640;

    /** Counts twice in the peak of memory: all of it may move to the old generation at once. */
    private static final long YOUNG_MEGABYTES = 80;

    private JvmOptions() {}

    /**
     * Whether somebody has set this JVM up: with options, or in a variable. Also where the system
     * does not say how it was started.
     */
    static boolean areChosen(Map<String, String> environment) {
        return ProcessHandle.current().info().arguments().isEmpty()
                || !withoutProperties(chosen(given(), environment)).isEmpty();
    }

    /**
     * The options that say how a JVM runs. System properties, such as a trust store or a proxy, do
     * not, except those with which the JVM itself listens on a port or loads other classes.
     */
    static List<String> withoutProperties(List<String> options) {
        List<String> others = new ArrayList<>();
        for (String option : options) {
            if (!option.startsWith("-D") || option.matches(JVM_PROPERTY)) {
                others.add(option);
            }
        }
        return others;
    }

    /** The options before {@code -jar} on this process's command line. */
    static List<String> given() {
        List<String> given = new ArrayList<>();
        for (String argument : ProcessHandle.current().info().arguments().orElse(new String[0])) {
            if (argument.equals("-jar")
                    || argument.equals("-cp")
                    || argument.equals("-classpath")) {
                break;
            }
            given.add(argument);
        }
        return given;
    }

    /**
     * The heap of a server that nobody has chosen one for.
     *
     * @param quarter what a JVM takes by itself: a quarter of the machine or container
     */
    static long heapMegabytes(long quarter) {
        return Math.min(HEAP_MEGABYTES, 2 * (quarter >> 20));
    }

    /** The given options, and those without which the application warns or fails. */
    static List<String> needed(List<String> given) {
        List<String> options = new ArrayList<>();
        options.add("--enable-native-access=ALL-UNNAMED");
        options.add("--sun-misc-unsafe-memory-access=allow");
        options.addAll(given);
        return options;
    }

    /**
     * The given options; and a heap, a collector and a compiler that suit what is run, one process
     * on a small machine or a question of a second. What is given counts, also in the variables
     * that the JVM reads itself: an option of its command line would win over them, and a second
     * collector ends it.
     */
    static List<String> of(
            List<String> given, List<String> arguments, Map<String, String> environment) {
        boolean question = !arguments.isEmpty() && arguments.get(0).equals(QUERY);
        List<String> chosen = chosen(given, environment);
        List<String> options = new ArrayList<>();
        long heap = heapMegabytes(Runtime.getRuntime().maxMemory());
        if (!has(chosen, HEAP)) {
            options.add("-Xmx" + heap + "m");
        }
        if (!has(chosen, COLLECTOR)) {
            options.add(question ? "-XX:+UseSerialGC" : "-XX:+UseParallelGC");
        }
        if (!question && !has(chosen, String.join("|", HEAP, COLLECTOR, GENERATIONS))) {
            options.addAll(generations(heap));
        }
        if (!has(chosen, COMPILER)) {
            options.addAll(question ? List.of("-XX:TieredStopAtLevel=1") : LATE_COMPILER);
        }
        options.addAll(needed(given));
        return options;
    }

    /**
     * What survives a young collection is mostly columns, which survive the next one as well. Left
     * to itself, the collector would give two thirds of the young generation to copies of them.
     */
    private static List<String> generations(long heapMegabytes) {
        return List.of(
                "-Xmn" + Math.min(YOUNG_MEGABYTES, heapMegabytes / 5) + "m",
                "-XX:-UseAdaptiveSizePolicy",
                "-XX:SurvivorRatio=6",
                "-XX:MaxTenuringThreshold=1",
                "-Dtempo.heap.soft=true"); // for io.tempo.app.SoftHeapLimit
    }

    private static boolean has(List<String> options, String pattern) {
        for (String option : options) {
            if (option.matches(pattern)) {
                return true;
            }
        }
        return false;
    }

    /** All that somebody has chosen: the given options, and those in variables. */
    static List<String> chosen(List<String> given, Map<String, String> environment) {
        List<String> chosen = new ArrayList<>(given);
        for (String variable : VARIABLES) {
            String words = environment.getOrDefault(variable, "").replaceAll("[\"']", "").trim();
            if (!words.isEmpty()) {
                chosen.addAll(Arrays.asList(words.split("\\s+")));
            }
        }
        return chosen;
    }

    /** Whether what the JVM keeps from one start to the next is among the chosen options. */
    static boolean hasCache(List<String> chosen) {
        return has(chosen, ARCHIVE);
    }
}
