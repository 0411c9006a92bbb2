package io.tempo.core.config.loader;

import io.tempo.core.config.Config;
import io.tempo.core.config.schema.ConfigProblem;
import io.tempo.core.config.schema.Position;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The loaded configuration of a process, with its warnings and what its command line asks for.
 *
 * @param mode the requested action
 * @param config the configuration; with {@link Mode#VERSION}, {@link Mode#HELP} and {@link
 *     Mode#HEALTH} the file was not read and these are defaults
 * @param warnings settings that have no effect or are likely mistakes, one line each
 * @param zeroConfig whether no file was given
 * @param expandEnvironment whether files read later are expanded, too
 * @param healthUrl the URL that {@link Mode#HEALTH} probes, if the command line has one
 * @param effective every key with its value, for the status page
 * @param positions where each key was written, by its path
 * @param isConverted whether the file is one of Tempo 2, and was converted in memory
 * @param queries validates the queries of files that are read later
 */
public record LoadedConfig(
        Mode mode,
        Config config,
        List<ConfigProblem> warnings,
        boolean zeroConfig,
        boolean expandEnvironment,
        Optional<String> healthUrl,
        EffectiveConfig effective,
        Map<String, Position> positions,
        boolean isConverted,
        QueryValidator queries) {

    /** The action that the command line requests. */
    public enum Mode {
        /** Run the target. */
        RUN,
        /** Check whether the target could start, print any problems, and exit. */
        VERIFY,
        /** Print the version. */
        VERSION,
        /** Print {@link ConfigLoader#usage}. */
        HELP,
        /** Probe a running server; exit with 0 if it answers 200, otherwise with 1. */
        HEALTH
    }

    /** The retention that Tempo 2 gave to tenants' entries without one; empty for other files. */
    public Optional<Duration> compactorRetention() {
        return isConverted ? Optional.of(config.backendWorker().compaction().blockRetention()) : Optional.empty();
    }

    /**
     * Returns one line for each default in effect that would differ without a configuration file.
     */
    public List<String> defaultsChangedByFile() {
        return zeroConfig ? List.of() : ConditionalDefaults.changedByFile(positions.keySet());
    }

    /**
     * Adds the position in the file to a component's message about its configuration.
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
