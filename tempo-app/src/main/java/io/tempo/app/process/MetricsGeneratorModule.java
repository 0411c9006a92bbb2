package io.tempo.app.process;

import io.tempo.app.status.SeriesPage;
import io.tempo.core.config.MetricsGeneratorConfig;
import io.tempo.core.ingest.SpanSink;
import io.tempo.core.overrides.Overrides;
import io.tempo.core.server.RoutePermission;
import io.tempo.metricsgen.GeneratorFeedingSink;
import io.tempo.metricsgen.MetricsGenerator;
import io.tempo.metricsgen.remotewrite.RemoteWrite;

import java.io.IOException;
import java.util.Optional;

/** Sets up the metrics-generator of a process, with its HTTP pages. */
final class MetricsGeneratorModule {

    private MetricsGeneratorModule() {}

    /**
     * Starts a generator that receives a copy of the spans stored in a sink. Call it before {@link
     * Shell#listen}.
     *
     * @param instanceSuffix see {@link MetricsGenerator#distinguishBy}
     * @return the sink to use instead of {@code store}
     * @throws IOException naming the configuration key that cannot be used
     */
    static SpanSink tap(Shell shell, SpanSink store, String instanceSuffix) throws IOException {
        MetricsGenerator generator = start(shell);
        generator.distinguishBy(instanceSuffix);
        return shell.intake(
                "metrics-generator-input",
                new GeneratorFeedingSink(
                        store, generator, shell.memory().account(MemoryShare.GENERATOR_INPUT)));
    }

    /**
     * Starts a generator, and its remote write; before {@link Shell#listen}.
     *
     * @throws IOException naming the configuration key that cannot be used
     */
    static MetricsGenerator start(Shell shell) throws IOException {
        MetricsGenerator.check(shell.config());
        MetricsGeneratorConfig config = shell.config().metricsGenerator();
        Overrides overrides = shell.tenants().overrides();
        Optional<MetricsGenerator.Sinks> sinks = Optional.empty();
        if (!config.storage().remoteWrite().isEmpty()) {
            RemoteWrite remoteWrite =
                    RemoteWrite.open(config.storage(), overrides, shell.metrics());
            shell.intake("remote-write", remoteWrite);
            sinks = Optional.of(remoteWrite::sink);
        }
        MetricsGenerator generator =
                new MetricsGenerator(
                        shell.config(),
                        overrides,
                        sinks,
                        shell.memory().account(MemoryShare.SERIES),
                        shell.clock(),
                        shell.metrics());
        shell.intake("metrics-generator", generator);
        shell.page(generator.page());
        shell.http()
                .route()
                .get(SeriesPage.PATH)
                .build(RoutePermission.READ.apply(new SeriesPage(overrides, generator)));
        generator.start();
        return generator;
    }
}
