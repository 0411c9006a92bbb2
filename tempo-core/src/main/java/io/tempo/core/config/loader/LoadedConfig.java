package io.tempo.core.config.loader;

import io.tempo.core.config.Config;
import io.tempo.core.config.schema.ConfigProblem;
import io.tempo.core.config.schema.Position;

import java.util.List;
import java.util.Map;

/**
 * What a command line asks for.
 *
 * @param mode what the process is to do
 * @param config what to run with; with {@link Mode#VERSION}, {@link Mode#HELP} and {@link
 *     Mode#HEALTH} the file was not read and these are defaults
 * @param warnings what has no effect, or is likely a mistake; each in a line of its own
 * @param zeroConfig whether no file was given
 * @param expandEnvironment whether files read later are expanded, too
 * @param healthUrl what {@link Mode#HEALTH} asks
 * @param effective every key with its value, for the status page
 * @param positions where each key was written, by its path
 */
public record LoadedConfig(
        Mode mode,
        Config config,
        List<ConfigProblem> warnings,
        boolean zeroConfig,
        boolean expandEnvironment,
        String healthUrl,
        EffectiveConfig effective,
        Map<String, Position> positions) {

    /** What a process is to do. */
    public enum Mode {
        /** Run the target. */
        RUN,
        /** Check whether the target could start, print what is wrong, and end. */
        VERIFY,
        /** Print the version. */
        VERSION,
        /** Print {@link ConfigLoader#usage}. */
        HELP,
        /** Ask {@code healthUrl}; 0 if it answers 200, otherwise 1. */
        HEALTH
    }

    /**
     * What a component says about its configuration, with the place where that was written.
     *
     * @param message begins with the path of the key or block that it is about
     */
    public ConfigProblem problem(String message) {
        int end = 0;
        while (end < message.length() && isPathPart(message.charAt(end))) {
            end++;
        }
        String path = message.substring(0, end);
        while (!path.isEmpty() && !positions.containsKey(path)) {
            path = path.substring(0, Math.max(0, path.lastIndexOf('.')));
        }
        return new ConfigProblem(positions.get(path), "", message);
    }

    private static boolean isPathPart(char c) {
        return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || "._[]".indexOf(c) >= 0;
    }
}
