package io.tempo.app.cluster;

import com.google.common.collect.Comparators;
import com.linecorp.armeria.client.Endpoint;

import io.micrometer.core.instrument.MeterRegistry;
import io.tempo.app.clusterpb.ReportsGrpc;
import io.tempo.core.auth.InternalToken;
import io.tempo.core.config.QuerierConfig;
import io.tempo.core.server.GrpcChannels;
import io.tempo.core.tasks.PeriodicTask;
import io.tempo.querier.remote.DnsResolver;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Resolves the addresses of the query-frontends that a component reports to. Lookups run on their
 * own thread, so that a hanging name server does not make the component seem lost. Thread-safe.
 */
public final class FrontendAddresses implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(FrontendAddresses.class);

    private final List<String> names;
    private final GrpcChannels channels;
    private final PeriodicTask lookups;
    private final Runnable onChange;
    private final Set<String> unresolved = new HashSet<>();
    private volatile List<Endpoint> found = List.of();

    /**
     * Starts the lookups.
     *
     * @throws IOException or IllegalArgumentException naming the key that cannot be used
     */
    public FrontendAddresses(
            QuerierConfig.FrontendWorker config,
            InternalToken token,
            MeterRegistry metrics,
            Runnable onChange)
            throws IOException {
        this.onChange = onChange;
        names = DnsResolver.configured(config);
        channels =
                GrpcChannels.of(
                        "querier.frontend_worker.grpc_client_config",
                        config.grpcClientConfig(),
                        token);
        lookups =
                new PeriodicTask(
                        "frontend-lookup",
                        "looking up the query-frontends failed",
                        metrics,
                        this::lookUp);
        lookups.wake();
        lookups.start(Comparators.max(config.dnsLookupDuration(), StatusReportBuilder.INTERVAL));
    }

    /** Creates a sender to these addresses. */
    public StatusReportSender<Endpoint> sender() {
        return new StatusReportSender<>(
                () -> found, address -> channels.client(address, ReportsGrpc.ReportsStub.class));
    }

    private void lookUp() {
        List<Endpoint> all = new ArrayList<>();
        for (String name : names) {
            try {
                all.addAll(new DnsResolver().resolve(name));
                unresolved.remove(name);
            } catch (IOException e) {
                if (unresolved.add(name)) {
                    LOG.info(
                            "cannot resolve {} for status reports, will retry: {}",
                            name,
                            e.getMessage());
                }
            }
        }
        boolean hasNew = !found.containsAll(all);
        found = List.copyOf(all);
        if (hasNew) {
            onChange.run();
        }
    }

    @Override
    public void close() {
        lookups.close();
        channels.close();
    }
}
