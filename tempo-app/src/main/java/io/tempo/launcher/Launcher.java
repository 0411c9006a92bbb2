package io.tempo.launcher;

import java.io.File;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * The entry of {@code java -jar}. A jar cannot set JVM options, so this starts a second JVM with
 * {@link JvmOptions} and the {@link StartupCache}, on a newer Java if this one is too old.
 *
 * <p>On Linux, a server's JVM replaces this process, which saves 35 MiB. Otherwise it is a child
 * that shares the standard streams. A signal that stops the launcher stops the child first,
 * and the child's exit code becomes the launcher's. If the launcher is killed, the child notices
 * through {@code tempo.launcher.pid} and exits.
 */
public final class Launcher {

    static final int REQUIRED_JAVA = 25;
    static final String MAIN = "io.tempo.app.Main";

    private Launcher() {}

    /** Exits with the application's exit code. */
    public static void main(String[] args) throws Exception {
        List<String> arguments = List.of(args);
        if (inAsciiLocale() && String.join("", args).contains("\uFFFD")) {
            exit(2, "an argument has characters that this locale cannot read: set LC_ALL=C.UTF-8");
        }
        JvmOptions options = JvmOptions.ofThisJvm();
        boolean trains = args.length > 0 && args[0].equals(StartupCacheTraining.COMMAND);
        boolean sufficient = Runtime.version().feature() >= REQUIRED_JAVA;
        if (sufficient && !trains && options.areBoundToThisJvm()) {
            if (JvmOptions.isServer(arguments)) {
                options.base64Warning(Runtime.version()).ifPresent(System.err::println);
            }
            runHere(args);
            return;
        }
        Path javaHome = sufficient ? Path.of(System.getProperty("java.home")) : findJava();
        Path jar = jar();
        StartupCache cache = new StartupCache(jar, javaHome);
        if (trains) {
            System.exit(StartupCacheTraining.run(cache, options, arguments.subList(1, args.length)));
        }
        int java = sufficient ? Runtime.version().feature() : JavaFinder.version(javaHome);
        List<String> added = new ArrayList<>(options.withDefaults(arguments, java));
        boolean isServer = JvmOptions.isServer(arguments);
        if (!options.nameACache()) {
            List<String> trained = cache.options();
            added.addAll(trained);
            if (trained.isEmpty() && (isServer || JvmOptions.asksAServer(arguments))) {
                ClassArchive.Owner owner = isServer ? ClassArchive.Owner.SERVER : ClassArchive.Owner.COMMAND;
                added.addAll(ClassArchive.options(jar, owner, System.getenv()));
            }
        }
        String classPath = System.getProperty("java.class.path");
        if (isServer && sufficient && JvmOptions.isLinux()) {
            tryToBecome(command(javaHome, added, classPath, arguments));
        }
        System.exit(await(child(javaHome, added, classPath, arguments).inheritIO()));
    }

    /** The jar that this class was loaded from. */
    static Path jar() throws URISyntaxException {
        return Path.of(Launcher.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    }

    /** The application in a JVM that exits when this process is gone. */
    static ProcessBuilder child(
            Path javaHome, List<String> options, String classPath, List<String> arguments) {
        List<String> command = command(javaHome, options, classPath, arguments);
        // First, so that a program that starts the launcher can name itself instead.
        command.add(1, "-Dtempo.launcher.pid=" + ProcessHandle.current().pid());
        if (File.separatorChar == '\\') {
            command.subList(1, command.size()).replaceAll(Launcher::quotedForWindows);
        }
        ProcessBuilder child = new ProcessBuilder(command);
        child.environment().putAll(variables());
        return child;
    }

    /**
     * A Windows process gets one line, which its C runtime splits. {@link ProcessBuilder} escapes
     * no quotes in it, and without quotes Java would replace {@code *} by the names of files.
     */
    static String quotedForWindows(String argument) {
        // Backslashes are special only before a quote, including the closing one.
        return '"' + argument.replaceAll("(\\\\++)(?=\"|\\z)", "$1$1").replace("\"", "\\\"") + '"';
    }

    private static List<String> command(
            Path javaHome, List<String> options, String classPath, List<String> arguments) {
        List<String> command = new ArrayList<>();
        command.add(JavaFinder.program(javaHome).toString());
        command.addAll(options);
        command.addAll(List.of("-cp", classPath, MAIN));
        command.addAll(arguments);
        return command;
    }

    /** The environment variables that the application needs in addition. */
    private static Map<String, String> variables() {
        Map<String, String> variables = new HashMap<>();
        if (inAsciiLocale()) {
            variables.put("LC_ALL", "C.UTF-8");
        }
        // As in the image. By default, glibc keeps freed memory in eight arenas for each processor.
        variables.put("MALLOC_ARENA_MAX", System.getenv().getOrDefault("MALLOC_ARENA_MAX", "4"));
        return variables;
    }

    /** Returns only if this process cannot be replaced by the command. */
    private static void tryToBecome(List<String> command) {
        try {
            Class.forName("io.tempo.app.ProcessReplacement")
                    .getMethod("run", List.class, Map.class)
                    .invoke(null, command, variables());
        } catch (ReflectiveOperationException | LinkageError unavailable) {
            // A child process works everywhere.
        }
    }

    /** In such a locale, the default of systemd services, a JVM opens only files with ASCII names. */
    private static boolean inAsciiLocale() {
        String encoding = System.getProperty("sun.jnu.encoding", "");
        return encoding.equals("ANSI_X3.4-1968") || encoding.equals("US-ASCII");
    }

    private static Path findJava() {
        Optional<Path> home = JavaFinder.find(REQUIRED_JAVA, System.getenv());
        if (home.isEmpty()) {
            exit(
                    1,
                    "tempo needs Java %d or newer and found only Java %d: install one (for example Temurin %1$d), or set TEMPO_JAVA_HOME to it"
                            .formatted(REQUIRED_JAVA, Runtime.version().feature()));
        }
        return home.orElseThrow();
    }

    private static int await(ProcessBuilder builder) throws IOException, InterruptedException {
        Process child = builder.start();
        Runtime.getRuntime().addShutdownHook(new Thread(() -> stop(child), "stop-child"));
        return child.waitFor();
    }

    private static void stop(Process child) {
        // On Windows destroy() kills. Ctrl+C reaches the child by itself, so it gets time first:
        // as much as docs/deployment.md asks of a service manager.
        if (!child.supportsNormalTermination()) {
            child.onExit().completeOnTimeout(child, 90, TimeUnit.SECONDS).join();
        }
        child.destroy();
        // After a signal the JVM's own exit code would be 128 + its number.
        Runtime.getRuntime().halt(child.onExit().join().exitValue());
    }

    private static void runHere(String[] args) throws Exception {
        try {
            Class.forName(MAIN).getMethod("main", String[].class).invoke(null, (Object) args);
        } catch (InvocationTargetException e) {
            if (e.getCause() instanceof Exception cause) {
                throw cause;
            }
            throw e;
        }
    }

    private static void exit(int code, String message) {
        System.err.println(message);
        System.exit(code);
    }
}
