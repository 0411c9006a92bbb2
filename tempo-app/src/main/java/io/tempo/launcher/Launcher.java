package io.tempo.launcher;

import java.lang.reflect.InvocationTargetException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Starts the application. In this process if somebody has chosen its options (more than system
 * properties), its Java is new enough, and its locale knows the letters that are needed. Otherwise
 * as a child of the same jar: with options that suit it, on a newer Java of the machine, in a
 * locale that knows all letters, with the same standard streams. Signals that end this process end
 * the child, the child's exit code becomes this process's, and a child whose parent was killed ends
 * by itself (it is told the parent's process id in {@code tempo.launcher.pid}).
 */
public final class Launcher {

    static final int REQUIRED_JAVA = 25;
    static final String MAIN = "io.tempo.app.Main";

    private Launcher() {}

    public static void main(String[] args) throws Exception {
        if (Boolean.getBoolean(AsciiLocale.ENCODED)) {
            run(AsciiLocale.decode(args));
            return;
        }
        boolean sufficient = Runtime.version().feature() >= REQUIRED_JAVA;
        boolean ascii = AsciiLocale.isHere();
        boolean chosen = JvmOptions.areChosen(System.getenv());
        boolean trains = args.length > 0 && args[0].equals(Training.COMMAND);
        if (sufficient
                && chosen
                && !trains
                && !(ascii
                        && AsciiLocale.matters(
                                args, System.getProperty("user.dir"), System.getenv()))) {
            run(args);
            return;
        }
        Optional<Path> java =
                sufficient
                        ? Optional.of(Path.of(System.getProperty("java.home"), "bin", "java"))
                        : JavaFinder.find(REQUIRED_JAVA, System.getenv());
        if (java.isEmpty()) {
            System.err.println(
                    "tempo needs Java "
                            + REQUIRED_JAVA
                            + " or newer and found only Java "
                            + Runtime.version().feature()
                            + ": install one (for example Temurin "
                            + REQUIRED_JAVA
                            + "), or set TEMPO_JAVA_HOME to it");
            System.exit(1);
        }
        Path jar =
                Path.of(Launcher.class.getProtectionDomain().getCodeSource().getLocation().toURI());
        if (trains) {
            List<String> rest = List.of(args).subList(1, args.length);
            System.exit(Training.run(jar, java.get(), rest, System.getenv()));
        }
        List<String> given = JvmOptions.given();
        List<String> options =
                sufficient && chosen
                        ? JvmOptions.needed(given)
                        : JvmOptions.of(given, List.of(args), System.getenv());
        StartCache cache =
                sufficient && chosen
                        ? StartCache.NONE
                        : StartCache.of(
                                jar,
                                java.get(),
                                JvmOptions.chosen(given, System.getenv()),
                                options,
                                List.of(args),
                                System.getenv());
        String classPath = sufficient ? System.getProperty("java.class.path") : jar.toString();
        List<String> command = java(java.get(), cache.options());
        command.addAll(options);
        command.add("-D" + AsciiLocale.ENCODED + "=" + ascii);
        command.add("-cp");
        command.add(classPath);
        command.add(ascii ? Launcher.class.getName() : MAIN);
        command.addAll(ascii ? AsciiLocale.encode(AsciiLocale.asWritten(args)) : List.of(args));
        Child child =
                Child.start(
                        command,
                        ascii ? AsciiLocale.UTF_8 : Map.of(),
                        code -> cache.finish(code, options, classPath));
        System.exit(child.await());
    }

    /** The beginning of the command line of a JVM that ends when this process is gone. */
    static List<String> java(Path java, List<String> options) {
        List<String> command = new ArrayList<>();
        command.add(java.toString());
        command.addAll(options);
        command.add("-Dtempo.launcher.pid=" + ProcessHandle.current().pid());
        return command;
    }

    private static void run(String[] args) throws Exception {
        try {
            Class.forName(MAIN).getMethod("main", String[].class).invoke(null, (Object) args);
        } catch (InvocationTargetException e) {
            if (e.getCause() instanceof Exception cause) {
                throw cause;
            }
            throw e;
        }
    }
}
