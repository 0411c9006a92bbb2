package io.tempo.app;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Replaces this process by another program with {@code execve(2)}, on Linux. The process ID and the
 * standard streams stay. The launcher calls it by reflection, since it is compiled for a Java that
 * cannot call native functions.
 */
public final class ProcessReplacement {

    private ProcessReplacement() {}

    /**
     * Replaces the process. This method returns only if the system call fails.
     *
     * @param command the program's path and its arguments
     * @param variables to set in the environment, in ASCII
     * @throws Throwable if this JVM may not call native functions, or {@code /proc} is missing
     */
    @SuppressWarnings("restricted") // the jar's manifest enables native access
    public static void run(List<String> command, Map<String, String> variables) throws Throwable {
        // Byte for byte, because System.getenv() loses what the locale cannot decode.
        String inherited = Files.readString(Path.of("/proc/self/environ"), ISO_8859_1);
        List<String> environment = new ArrayList<>();
        for (String entry : inherited.split("\0", -1)) {
            if (!entry.isEmpty() && !variables.containsKey(entry.split("=", 2)[0])) {
                environment.add(entry);
            }
        }
        variables.forEach((name, value) -> environment.add(name + "=" + value));
        Linker linker = Linker.nativeLinker();
        try (Arena arena = Arena.ofConfined()) {
            Charset locale = Charset.forName(System.getProperty("sun.jnu.encoding"));
            MemorySegment arguments = strings(arena, command, locale);
            var _ =
                    (int)
                            linker.downcallHandle(
                                            linker.defaultLookup().findOrThrow("execve"),
                                            FunctionDescriptor.of(
                                                    JAVA_INT, ADDRESS, ADDRESS, ADDRESS))
                                    .invokeExact(
                                            arguments.get(ADDRESS, 0),
                                            arguments,
                                            strings(arena, environment, ISO_8859_1));
        }
    }

    /** An array of C strings that ends with a null pointer; an arena's memory is zeroed. */
    private static MemorySegment strings(Arena arena, List<String> texts, Charset charset) {
        MemorySegment array = arena.allocate(ADDRESS, texts.size() + 1L);
        for (int i = 0; i < texts.size(); i++) {
            byte[] bytes = texts.get(i).getBytes(charset);
            MemorySegment text = arena.allocate(bytes.length + 1L);
            array.setAtIndex(ADDRESS, i, text.copyFrom(MemorySegment.ofArray(bytes)));
        }
        return array;
    }
}
