package io.tempo.benchmarks;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Resource usage of a process and its descendants. Processes that have already ended do not count.
 * Linux only: it reads {@code /proc}.
 */
final class ProcessCost {

    private static final double TICKS_PER_SECOND = 100;

    private ProcessCost() {}

    static double cpuSeconds(Process process) {
        return tree(process)
                .map(handle -> read(handle, "stat"))
                .filter(stat -> !stat.isEmpty())
                .mapToDouble(ProcessCost::cpuSeconds)
                .sum();
    }

    private static double cpuSeconds(String stat) {
        String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
        return (Long.parseLong(fields[11]) + Long.parseLong(fields[12])) / TICKS_PER_SECOND;
    }

    /** The CPU time of a thread so far. Linux keeps 15 characters of its name. */
    record ThreadTime(long id, String name, double cpuSeconds) {}

    /** The running threads of one process. */
    static List<ThreadTime> threads(ProcessHandle process) {
        List<ThreadTime> threads = new ArrayList<>();
        for (String id : threadIds(process)) {
            String stat = read(process, "task/" + id + "/stat");
            if (!stat.isEmpty()) {
                String name = stat.substring(stat.indexOf('(') + 1, stat.lastIndexOf(')'));
                threads.add(new ThreadTime(Long.parseLong(id), name, cpuSeconds(stat)));
            }
        }
        return threads;
    }

    static List<String> threadIds(ProcessHandle process) {
        String[] ids = new File("/proc/" + process.pid() + "/task").list();
        return ids == null ? List.of() : List.of(ids);
    }

    /** The CPU time of one process, with that of its threads that have ended. */
    static double cpuSeconds(ProcessHandle process) {
        String stat = read(process, "stat");
        return stat.isEmpty() ? 0 : cpuSeconds(stat);
    }

    /** The resident memory of one process now. */
    static long residentMegabytes(ProcessHandle process) {
        return megabytes(process, "VmRSS:");
    }

    /** The proportional set size of all: a page that several processes share counts in part. */
    static long proportionalMegabytes(Process process) {
        return tree(process).mapToLong(handle -> megabytes(handle, "smaps_rollup", "Pss:")).sum();
    }

    private static long megabytes(ProcessHandle process, String field) {
        return megabytes(process, "status", field);
    }

    private static long megabytes(ProcessHandle process, String file, String field) {
        return read(process, file)
                .lines()
                .filter(line -> line.startsWith(field))
                .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")) / 1024)
                .sum();
    }

    /** The peak of resident memory of the largest one. */
    static long peakMegabytes(Process process) {
        return tree(process).mapToLong(handle -> megabytes(handle, "VmHWM:")).max().orElse(0);
    }

    /** File descriptors of one process, sockets included. */
    static long openFiles(ProcessHandle process) throws IOException {
        try (Stream<Path> files = Files.list(Path.of("/proc/" + process.pid() + "/fd"))) {
            return files.count();
        }
    }

    /** Runs a full garbage collection in a server, with the {@code jcmd} of this JDK. */
    static void collectGarbage(Process process) throws IOException, InterruptedException {
        Path jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd");
        Process run =
                new ProcessBuilder(jcmd.toString(), Long.toString(jvm(process).pid()), "GC.run")
                        .redirectErrorStream(true)
                        .start();
        String answer = new String(run.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (run.waitFor() != 0) {
            throw new IOException("jcmd failed: " + answer.strip());
        }
    }

    /** The launcher may run the server in a child process. */
    static ProcessHandle jvm(Process process) {
        return process.children().findFirst().orElse(process.toHandle());
    }

    private static Stream<ProcessHandle> tree(Process process) {
        return Stream.concat(Stream.of(process.toHandle()), process.descendants());
    }

    /** Empty if the process has ended. */
    private static String read(ProcessHandle handle, String file) {
        try {
            return Files.readString(Path.of("/proc", Long.toString(handle.pid()), file));
        } catch (IOException ended) {
            return "";
        }
    }
}
