package io.tempo.metricsgen.remotewrite;

import io.micrometer.core.instrument.MeterRegistry;
import io.tempo.core.config.Config;
import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.overrides.Overrides;

import java.io.IOException;
import java.nio.file.Path;

/** Remote write as a configuration file describes it. */
public final class TestRemoteWrite {

    private TestRemoteWrite() {}

    /**
     * Opens one.
     *
     * @param limits keys of {@code overrides.defaults.metrics_generator}, as YAML in one line
     * @param receivers keys of a receiver each, as YAML in one line
     */
    public static RemoteWrite open(
            Path folder, MeterRegistry meters, String limits, String... receivers)
            throws IOException {
        StringBuilder yaml =
                new StringBuilder(
                        """
                        overrides: {defaults: {metrics_generator: {%s}}}
                        metrics_generator:
                          storage:
                            path: '%s'
                            remote_write_flush_deadline: 3m
                            remote_write:
                        """
                                .formatted(limits, folder));
        for (String receiver : receivers) {
            yaml.append("    - {").append(receiver).append("}\n");
        }
        Config config = ConfigLoader.fromYaml(yaml.toString());
        return RemoteWrite.open(
                config.metricsGenerator().storage(),
                Overrides.of(config.overrides().defaults()),
                meters);
    }
}
