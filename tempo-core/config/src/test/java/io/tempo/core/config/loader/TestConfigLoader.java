package io.tempo.core.config.loader;

import java.util.List;
import java.util.Map;
import java.util.Optional;

/** {@link ConfigLoader} for the tests of modules without TraceQL. It accepts every query. */
public final class TestConfigLoader {

    private static final QueryValidator ACCEPT_ALL = (_, _) -> Optional.empty();

    private TestConfigLoader() {}

    public static LoadedConfig load(List<String> arguments) {
        return load(arguments, System.getenv());
    }

    public static LoadedConfig load(List<String> arguments, Map<String, String> environment) {
        return ConfigLoader.load(arguments, environment, ACCEPT_ALL);
    }

    public static LoadedConfig loadYaml(String source, String yaml) {
        return ConfigLoader.loadYaml(source, yaml, ACCEPT_ALL);
    }
}
