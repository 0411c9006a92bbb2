package io.tempo.app.process;

import io.tempo.core.config.Config;
import io.tempo.core.config.schema.HostName;
import io.tempo.core.model.TenantId;
import io.tempo.core.server.StatusPage;
import io.tempo.core.storage.blocks.BlockList;
import io.tempo.querier.diagnosis.alert.IncidentAlerts;
import io.tempo.querier.diagnosis.alert.IncidentLinks;
import io.tempo.querier.frontend.QueryFrontend;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;

/**
 * Sets up the alerting of a query-frontend, which sends the incidents that it finds to the
 * configured Alertmanager.
 */
final class AlertingModule {

    /** Tests set this system property, since they cannot wait for minutes. */
    private static final String INTERVAL_MILLIS = "tempo.alertmanager.intervalMillis";

    private static final String NAME = "incident-alerts";

    private AlertingModule() {}

    /**
     * Validates the configuration without starting anything. The exception names the invalid key.
     */
    static void check(Config config) throws IOException {
        if (config.alertmanager().isPresent()) {
            IncidentAlerts.check(config.alertmanager().get());
        }
    }

    /** Adds alerting to a process, if an Alertmanager is configured. */
    static void add(Shell shell, QueryFrontend frontend, BlockList blocks) throws IOException {
        Config config = shell.config();
        if (config.alertmanager().isEmpty()) {
            return;
        }
        IncidentAlerts alerts =
                new IncidentAlerts(
                        config.alertmanager().get(),
                        new IncidentAlerts.Source(
                                frontend,
                                config.queryFrontend().queryEndCutoff(),
                                () -> tenants(shell, blocks),
                                () -> links(shell)),
                        shell.clock(),
                        shell.metrics());
        shell.page(new StatusPage("/status/alerts", "Alerts", alerts::status));
        shell.intake(NAME, alerts).start(Duration.ofMillis(Long.getLong(INTERVAL_MILLIS, 60_000)));
    }

    private static Set<TenantId> tenants(Shell shell, BlockList blocks) {
        if (!shell.isRunning()) {
            // Search no tenant yet: spans that are still being recovered would look like missing
            // traffic.
            return Set.of();
        }
        return shell.config().multitenancyEnabled()
                ? blocks.tenants()
                : Set.of(TenantId.SINGLE_TENANT);
    }

    private static Optional<IncidentLinks> links(Shell shell) {
        Config config = shell.config();
        if (!config.ui().enabled()) {
            return Optional.empty();
        }
        String url = config.ui().externalUrl();
        if (url.isEmpty()) {
            url =
                    "%s://%s:%s%s"
                            .formatted(
                                    config.server().httpTlsConfig().enabled() ? "https" : "http",
                                    HostName.get(),
                                    shell.httpPort(),
                                    config.httpApiPrefix());
        }
        return Optional.of(new IncidentLinks(url, config.multitenancyEnabled()));
    }
}
