package io.tempo.app.process;

import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServerBuilder;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.binder.jvm.JvmGcMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.prometheus.metrics.core.metrics.Info;
import io.tempo.app.status.DownscaleHooks;
import io.tempo.app.status.GrpcHealth;
import io.tempo.app.status.LimitMetrics;
import io.tempo.app.status.MetricHelp;
import io.tempo.app.status.PartitionPages;
import io.tempo.app.status.StatusPages;
import io.tempo.app.status.TenantLabelLimit;
import io.tempo.core.auth.InternalToken;
import io.tempo.core.config.AuthConfig;
import io.tempo.core.config.Config;
import io.tempo.core.config.Target;
import io.tempo.core.config.loader.LoadedConfig;
import io.tempo.core.facts.FactsPart;
import io.tempo.core.index.IndexStore;
import io.tempo.core.memory.UsableProcessors;
import io.tempo.core.metrics.GoRuntimeMetrics;
import io.tempo.core.overrides.Overrides;
import io.tempo.core.server.AdminRoutes;
import io.tempo.core.server.AuthGate;
import io.tempo.core.server.BuildInfo;
import io.tempo.core.server.Readiness;
import io.tempo.core.server.RequestDurations;
import io.tempo.core.server.RoutePermission;
import io.tempo.core.server.StatusPage;
import io.tempo.core.storage.LocalObjectStore;
import io.tempo.core.storage.blocks.BlockList;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.querier.ScanScheduler;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

import java.io.IOException;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * What every target has: configuration, limits of tenants, metrics, readiness, two listeners with
 * the pages for operators, and an orderly end. A {@link Composition} puts its parts into it.
 */
final class Shell implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(Shell.class);

    private final LoadedConfig loaded;
    private final Clock clock = Clock.systemUTC();
    private final PrometheusMeterRegistry metrics =
            new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    private final RequestDurations requests = new RequestDurations(metrics);
    private final Readiness readiness = new Readiness();
    private final ProcessMemory memory;
    private final Parts parts = new Parts();
    private final List<StatusPage> pages = new ArrayList<>();
    private final CompletableFuture<String> failure = new CompletableFuture<>();
    private final Overrides overrides;
    private final TenantSettings tenants;
    private final AuthGate gate;
    private final Listeners listeners;
    private final Readiness.Service server;
    private final StartupSteps startup;
    private final ClusterStatusModule status;
    private boolean listening;
    private IndexStore indexes;
    private StorageUsageStatus storedSize;
    private ScanScheduler scans;

    private LocalObjectStore.Guard storeGuard;

    /**
     * A shell without parts.
     *
     * @throws IOException naming what of block {@code server} cannot be used
     */
    Shell(LoadedConfig loaded) throws IOException {
        this.loaded = loaded;
        Config config = loaded.config();
        long heap = Runtime.getRuntime().maxMemory();
        int labelledTenants = TenantLabelLimit.forHeap(heap);
        // Filters must be added before the first meter.
        TenantLabelLimit.install(metrics, labelledTenants);
        metrics.config().meterFilter(new MetricHelp());
        memory = new ProcessMemory(config.target(), config.multitenancyEnabled(), metrics);
        AuthModule security = new AuthModule(config, clock, metrics);
        gate = security.gate();
        try {
            listeners = new Listeners(config.server(), config.internalServer(), gate, requests);
            overrides = Overrides.start(loaded, metrics);
        } catch (IOException | RuntimeException e) {
            security.close();
            throw e;
        }
        bindMetrics();
        LimitMetrics.bind(overrides, metrics, labelledTenants);
        if (gate.requiresTokens()) {
            serving("auth", security);
        }
        serving("overrides", overrides);
        tenants =
                new TenantSettings(
                        config,
                        overrides,
                        loaded.positions().containsKey(TenantSettings.RETENTION),
                        loaded.positions().containsKey(TenantSettings.TRACE_LIMIT),
                        loaded.zeroConfig());
        server = readiness.service("server");
        startup = new StartupSteps(readiness);
        status = new ClusterStatusModule(this, readiness);
    }

    private void bindMetrics() {
        new JvmMemoryMetrics().bindTo(metrics);
        new JvmThreadMetrics().bindTo(metrics);
        new ProcessorMetrics().bindTo(metrics);
        JvmGcMetrics gc = new JvmGcMetrics();
        gc.bindTo(metrics);
        GoRuntimeMetrics.bind(metrics);
        // A process that is cut off from the others shows it here, whatever its target.
        Gauge.builder("tempo_ready", () -> readiness.notReady().isEmpty() ? 1 : 0).register(metrics);
        BuildInfo build = BuildInfo.current();
        // Not a gauge of Micrometer's, whose registry takes the ending off the name.
        Info.builder()
                .name("tempo_build_info")
                .help("Version, revision and branch of this build")
                .labelNames("version", "revision", "branch")
                .register(metrics.getPrometheusRegistry())
                .addLabelValues(build.version(), build.revision(), build.branch());
    }

    Config config() {
        return loaded.config();
    }

    LoadedConfig loaded() {
        return loaded;
    }

    Clock clock() {
        return clock;
    }

    PrometheusMeterRegistry metrics() {
        return metrics;
    }

    RequestDurations requests() {
        return requests;
    }

    /** The index files of the process's store; its parts share them and their cache. */
    IndexStore indexes(BlockStore store) {
        if (indexes == null) {
            indexes = new IndexStore(store, memory.bytes(MemoryShare.INDEX_CACHE), List.of(new FactsPart()));
            memory.addCache(MemoryShare.INDEX_CACHE, indexes::resizeCache);
            store.onRetain(indexes::retainCached);
            indexes.bindMetrics(metrics);
        }
        return indexes;
    }

    /** The guard for all that use the folder of the blocks; call it before {@link #listen}. */
    LocalObjectStore.Guard storeGuard() {
        if (storeGuard == null) {
            storeGuard = StoreFolderCheck.watch(this);
        }
        return storeGuard;
    }

    /** The size of the blocks in the process's list. */
    StorageUsageStatus storedSize(BlockList blocks) {
        if (storedSize == null) {
            storedSize = new StorageUsageStatus(this, blocks);
        }
        return storedSize;
    }

    ClusterStatusModule status() {
        return status;
    }

    ProcessMemory memory() {
        return memory;
    }

    /** The scheduler of all jobs that run in this process. */
    ScanScheduler scans() {
        if (scans == null) {
            int processors = UsableProcessors.count();
            if (config().target() == Target.QUERIER) {
                processors = Math.min(processors, config().querier().maxConcurrentQueries());
            }
            scans = new ScanScheduler(memory.pool(), processors);
        }
        return scans;
    }

    TenantSettings tenants() {
        return tenants;
    }

    /** Checks the requests of every listener of this process. */
    AuthGate gate() {
        return gate;
    }

    /** The credentials for calls to other components and peers. */
    InternalToken internalToken() {
        return gate.internalToken();
    }

    /** Adds a part that others need until they have stopped; it runs. */
    <T extends AutoCloseable> T serving(String name, T part) {
        parts.serving(running(name, Optional::empty), part);
        return part;
    }

    /** As {@link #serving(String, AutoCloseable)}, with reasons why the part is not ready. */
    <T extends AutoCloseable> T serving(String name, T part, Supplier<Optional<String>> unready) {
        parts.serving(running(name, unready), part);
        return part;
    }

    /**
     * Adds a part that takes in data or work, and therefore stops while the process still answers;
     * it runs.
     */
    <T extends AutoCloseable> T intake(String name, T part) {
        parts.intake(running(name, Optional::empty), part);
        return part;
    }

    /** As {@link #intake(String, AutoCloseable)}, with reasons why the part is not ready. */
    <T extends AutoCloseable> T intake(String name, T part, Supplier<Optional<String>> unready) {
        parts.intake(running(name, unready), part);
        return part;
    }

    /** As {@link Readiness#showNote}. */
    void showNote(Supplier<Optional<String>> note) {
        readiness.showNote(note);
    }

    /** Reports that the stop leaves spans outside the store, so that the exit code is not 0. */
    void stoppedIncompletely(String reason) {
        log.error("{}", reason);
        failure.complete(reason);
    }

    private Readiness.Service running(String name, Supplier<Optional<String>> unready) {
        Readiness.Service service = readiness.service(name, unready);
        service.set(Readiness.State.RUNNING);
        return service;
    }

    /** Adds the routes that prepare a downscale; before {@link #listen}. */
    DownscaleHooks addDownscaleHooks() {
        DownscaleHooks hooks = new DownscaleHooks(config().liveStore().shutdownMarkerDir());
        hooks.register(http());
        return serving("downscale-hooks", hooks);
    }

    PartitionPages partitionPages() {
        return new PartitionPages(config().ingest().kafka(), clock);
    }

    /** Adds a page for operators; before {@link #listen}. */
    void page(StatusPage page) {
        requireNotListening();
        pages.add(page);
    }

    /** As {@link #page}, for a response that has one format. */
    void operatorRoute(String path, HttpService service) {
        http().route().get(path).build(RoutePermission.OPERATOR.apply(service));
        listeners.internal().ifPresent(second -> second.route().get(path).build(RoutePermission.OPERATOR.apply(service)));
    }

    /** The HTTP server, to add routes to; before {@link #listen}. */
    ServerBuilder http() {
        requireNotListening();
        return listeners.http();
    }

    /**
     * Adds a gRPC service: to the gRPC server, and to the HTTP server if {@code
     * stream_over_http_enabled}; before {@link #listen}.
     */
    void grpc(Consumer<ServerBuilder> service) {
        requireNotListening();
        service.accept(listeners.grpc());
        if (config().streamOverHttpEnabled()) {
            service.accept(listeners.http());
        }
    }

    /**
     * Adds a step of the start that may take long; before {@link #listen}, which runs it.
     *
     * @param activity what {@code /ready} says meanwhile: "reading the list of blocks"
     */
    void onStart(String activity, StartupSteps.Step step) {
        requireNotListening();
        startup.add(activity, step);
    }

    /** Replaces the activity that {@code /ready} names for the current step of the start. */
    void startingWith(String activity) {
        readiness.startingWith(activity);
    }

    private void requireNotListening() {
        if (listening) {
            throw new IllegalStateException("routes, pages and steps must be added before listen()");
        }
    }

    /**
     * Adds what every process serves, starts to listen, and runs the steps of {@link #onStart}.
     *
     * @throws IOException naming a port that is taken, or from a step
     */
    void listen() throws IOException {
        AdminRoutes admin =
                new AdminRoutes(readiness, metrics, new StatusPages(loaded, overrides), pages);
        admin.register(http(), config().httpApiPrefix());
        listeners.internal().ifPresent(second -> admin.register(second, config().httpApiPrefix()));
        grpc(builder -> GrpcHealth.register(builder, readiness));
        if (config().queryFrontend().mcpServer().enabled()) {
            String mcp = config().httpApiPrefix() + "/api/mcp";
            config().auth()
                    .flatMap(AuthConfig::oidc)
                    .ifPresent(oidc -> OAuthResourceMetadata.register(http(), mcp, oidc.issuer()));
        }
        http().decorator(startup);
        listening = true;
        parts.serving(server, listeners);
        memory.start();
        listeners.openHttp();
        status.start();
        startup.run();
        // Only now: other processes take a refused connection to mean that nothing was stored.
        listeners.openGrpc();
    }

    /** Whether the start is complete, and the stop has not reached the listeners. */
    boolean isRunning() {
        return server.state() == Readiness.State.RUNNING;
    }

    /** From now on the process is ready unless a part is not. */
    void started() {
        AuthModule.warnIfExposed(gate);
        server.set(Readiness.State.RUNNING);
    }

    /**
     * Ends the process when a part fails for good: without it the process would be of no use, and a
     * new one may be.
     *
     * @param name of the part
     * @param partFailure completed with the reason, if ever
     */
    void endsWith(String name, CompletableFuture<String> partFailure) {
        partFailure.thenAccept(
                reason -> {
                    log.error("{} failed, shutting down: {}", name, reason);
                    readiness.services().stream()
                            .filter(service -> service.name().equals(name))
                            .forEach(service -> service.fail(reason));
                    failure.complete(name + ": " + reason);
                });
    }

    /** Completed with what made a part fail, in one line, once one has. */
    CompletableFuture<String> failure() {
        return failure;
    }

    /** The names of the parts, in the order in which {@link #close} stops them. */
    List<String> stopOrder() {
        return parts.names();
    }

    int httpPort() {
        return listeners.httpPort();
    }

    int grpcPort() {
        return listeners.grpcPort();
    }

    /** Reports not ready, waits for {@code shutdown_delay} unless something failed, stops all. */
    @Override
    public void close() {
        readiness.stopping();
        gate.drainConnections();
        boolean hasStarted = server.state() != Readiness.State.STARTING;
        if (server.state() == Readiness.State.RUNNING && !failure.isDone()) {
            try {
                Thread.sleep(config().shutdownDelay());
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
        status.stop(hasStarted && !failure.isDone());
        // After a failed start, its reason is all that the user needs.
        parts.stop(hasStarted ? Level.INFO : Level.DEBUG);
        memory.close();
    }
}
