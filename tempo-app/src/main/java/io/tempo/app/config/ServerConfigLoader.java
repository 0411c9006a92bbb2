package io.tempo.app.config;

import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.config.loader.LoadedConfig;
import io.tempo.core.config.loader.QueryValidator;
import io.tempo.core.search.MatchingTraces;
import io.tempo.core.traceql.Query;
import io.tempo.core.traceql.TraceQl;
import io.tempo.core.traceql.TraceQlException;

import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Loads a server's configuration with {@link ConfigLoader}, and validates its queries as TraceQL.
 * Each method throws the loader's exception if the configuration is invalid. Thread-safe.
 */
public final class ServerConfigLoader {

    private ServerConfigLoader() {}

    /** Reads a command line and the file that it names, with the environment of this process. */
    public static LoadedConfig load(List<String> arguments) {
        return load(arguments, System.getenv());
    }

    /** As {@link #load(List)}, with another environment. */
    public static LoadedConfig load(List<String> arguments, Map<String, String> environment) {
        return ConfigLoader.load(arguments, environment, ServerConfigLoader::problemOf);
    }

    /** Reads a document; see {@link ConfigLoader#loadYaml}. */
    public static LoadedConfig loadYaml(String source, String yaml) {
        return ConfigLoader.loadYaml(source, yaml, ServerConfigLoader::problemOf);
    }

    private static Optional<String> problemOf(String query, QueryValidator.Use use) {
        try {
            Query parsed = TraceQl.parseAndValidate(query);
            if (use == QueryValidator.Use.DELETION) {
                if (parsed.isMetrics()) {
                    return Optional.of("expected a search query, found a metrics query");
                }
                MatchingTraces.checkForDeletion(parsed);
            }
            return Optional.empty();
        } catch (TraceQlException e) {
            return Optional.of(e.getMessage());
        }
    }
}
