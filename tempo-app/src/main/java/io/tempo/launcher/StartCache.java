package io.tempo.launcher;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What the JVM keeps from one start to the next: of a server an {@link AotCache}, of a command,
 * which is over too soon for that, a {@link ClassArchive}.
 *
 * @param aot the server's, unless it has a {@link TrainedCache}
 * @param options of the JVM; none where nothing can be kept
 */
record StartCache(Optional<AotCache> aot, List<String> options) {

    static final StartCache NONE = new StartCache(Optional.empty(), List.of());

    /** Flags with which a server does not start. */
    private static final String ANSWERED = "--?(h|help|V|version|health|config\\.verify)(=.*)?";

    private static final Pattern TARGET = Pattern.compile("--?target(?:=(.*))?");
    private static final String ALL = "server";

    /**
     * @param chosen by somebody, as {@link JvmOptions#chosen} has it
     * @param all options of the JVM but these
     * @param arguments of the application
     */
    static StartCache of(
            Path jar,
            Path java,
            List<String> chosen,
            List<String> all,
            List<String> arguments,
            Map<String, String> environment) {
        if (JvmOptions.hasCache(chosen)) {
            return NONE;
        }
        if (!isServer(arguments)) {
            return ClassArchive.of(jar, use(arguments.get(0)), environment)
                    .map(archive -> new StartCache(Optional.empty(), archive.options()))
                    .orElse(NONE);
        }
        TrainedCache trained = TrainedCache.of(jar, java, chosen, all);
        String use = server(arguments);
        if (use.equals(ALL) && trained.isUsable()) {
            return new StartCache(Optional.empty(), trained.cache().options());
        }
        return AotCache.of(jar, use, java, trained.options(), environment)
                .map(cache -> new StartCache(Optional.of(cache), cache.options()))
                .orElse(NONE);
    }

    /**
     * Keeps what the JVM has recorded for the next start, if it has; not of a server that failed,
     * which may not even have begun.
     *
     * @param code its exit code
     * @param all as {@link #of} was given them
     * @param classPath that of the JVM
     */
    void finish(int code, List<String> all, String classPath) {
        try {
            if (aot.isPresent() && code == 0) {
                aot.get().make(all, classPath);
            } else if (aot.isPresent()) {
                aot.get().forget();
            }
        } catch (IOException notKept) {
            // The next start is no faster than this one.
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private static String use(String first) {
        if (first.startsWith("-")) {
            return "flags";
        }
        return first.equals(JvmOptions.QUERY) ? first : "command";
    }

    /** What is run: {@code server} for all components, {@code target-} and a name for one. */
    private static String server(List<String> arguments) {
        for (int i = 0; i < arguments.size(); i++) {
            Matcher target = TARGET.matcher(arguments.get(i));
            if (target.matches()) {
                String name = target.group(1);
                if (name == null && i + 1 < arguments.size()) {
                    name = arguments.get(i + 1);
                }
                boolean isOne = name != null && name.matches("[a-z-]+") && !name.equals("all");
                return isOne ? "target-" + name : ALL;
            }
        }
        return ALL;
    }

    private static boolean isServer(List<String> arguments) {
        boolean hasCommand = !arguments.isEmpty() && !arguments.get(0).startsWith("-");
        return !hasCommand && arguments.stream().noneMatch(flag -> flag.matches(ANSWERED));
    }
}
