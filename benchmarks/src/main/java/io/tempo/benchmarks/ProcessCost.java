package io.tempo.benchmarks;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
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
                .mapToDouble(
                        stat -> {
                            String[] fields =
                                    stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
                            return (Long.parseLong(fields[11]) + Long.parseLong(fields[12]))
                                    / TICKS_PER_SECOND;
                        })
                .sum();
    }

    /** The peak of resident memory of the largest one. */
    static long peakMegabytes(Process process) {
        return tree(process)
                .flatMap(handle -> read(handle, "status").lines())
                .filter(line -> line.startsWith("VmHWM:"))
                .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")) / 1024)
                .max()
                .orElse(0);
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
