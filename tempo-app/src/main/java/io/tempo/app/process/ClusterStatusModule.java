package io.tempo.app.process;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;
import com.sun.management.OperatingSystemMXBean;

import io.tempo.app.cluster.ClusterPage;
import io.tempo.app.cluster.FrontendAddresses;
import io.tempo.app.cluster.InstanceProbes;
import io.tempo.app.cluster.ProblemHistory;
import io.tempo.app.cluster.ReceivedStatusReports;
import io.tempo.app.cluster.RefusedSpanHistory;
import io.tempo.app.cluster.SharedSettings;
import io.tempo.app.cluster.StatusReportBuilder;
import io.tempo.app.cluster.StatusReportSender;
import io.tempo.app.cluster.StatusReportService;
import io.tempo.app.cluster.UnreportedInstances;
import io.tempo.app.clusterpb.InstanceReport;
import io.tempo.app.clusterpb.ReportsGrpc;
import io.tempo.core.config.Config;
import io.tempo.core.config.QuerierConfig;
import io.tempo.core.config.Target;
import io.tempo.core.config.schema.HostName;
import io.tempo.core.ingest.kafka.KafkaSpanSink;
import io.tempo.core.ingest.kafka.LiveStoreStatus;
import io.tempo.core.peers.MembershipSnapshot;
import io.tempo.core.peers.remote.PeerClient;
import io.tempo.core.recent.RecentPartitions;
import io.tempo.core.server.BuildInfo;
import io.tempo.core.server.ErrorResponses;
import io.tempo.core.server.Readiness;
import io.tempo.core.server.RequestException;
import io.tempo.core.server.Requester;
import io.tempo.core.server.RoutePermission;
import io.tempo.core.storage.blocks.BlockList;
import io.tempo.core.tasks.OutcomeCounter;
import io.tempo.core.tasks.PeriodicTask;
import io.tempo.distributor.ReceivedSpanTotals;
import io.tempo.livestore.kafka.KafkaLiveStore;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Connects a process to {@code /status/cluster}. Every process sends reports, and those with the
 * query API also serve the page. It is set up before {@link Shell#listen}, and has no effect on
 * readiness.
 */
final class ClusterStatusModule {

    private static final Logger LOG = LoggerFactory.getLogger(ClusterStatusModule.class);

    private static final Pattern ZONE_IN_NAME = Pattern.compile("live-store-([^.]+)-[0-9]+(\\.|$)");

    private final Shell shell;
    private final Readiness readiness;
    private final long beganNanos = System.nanoTime();
    private final StatusReportBuilder check;
    private final ReceivedStatusReports received;
    private final ProblemHistory history;
    private final RefusedSpanHistory refusals;
    private final SharedSettings settings;
    private final PeriodicTask task;
    private volatile Supplier<ReceivedSpanTotals> services = () -> ReceivedSpanTotals.NONE;
    private Optional<KafkaLiveStore> liveStore = Optional.empty();
    private Supplier<Optional<String>> topicId = Optional::empty;
    private Runnable topicCheck = () -> {};
    private String name;
    private UnreportedInstances unreported = _ -> List.of();
    private Optional<StatusReportService> service = Optional.empty();
    private Optional<StatusReportSender<?>> sender = Optional.empty();
    private Optional<FrontendAddresses> frontends = Optional.empty();
    private boolean hasPage;
    private boolean isStarted;

    ClusterStatusModule(Shell shell, Readiness readiness) {
        this.shell = shell;
        this.readiness = readiness;
        Config config = shell.config();
        OperatingSystemMXBean system =
                (OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
        check =
                new StatusReportBuilder(
                        config.target(),
                        shell.metrics(),
                        new StatusReportBuilder.Sources(
                                readiness,
                                () -> services.get(),
                                system::getProcessCpuTime,
                                config.blockBuilder().consumeCycleDuration()));
        history = new ProblemHistory(shell.clock());
        refusals = new RefusedSpanHistory(shell.clock());
        settings = new SharedSettings(config);
        received = new ReceivedStatusReports(config.target());
        task =
                new PeriodicTask(
                        "status-report",
                        "the status report failed",
                        shell.metrics(),
                        this::publish);
        String id =
                switch (config.target()) {
                    case LIVE_STORE -> config.liveStore().ring().instanceId();
                    case BLOCK_BUILDER -> config.blockBuilder().instanceId();
                    case METRICS_GENERATOR -> config.metricsGenerator().instanceId();
                    case QUERIER -> config.querier().frontendWorker().id();
                    case ALL, DISTRIBUTOR, QUERY_FRONTEND, BACKEND_SCHEDULER, BACKEND_WORKER -> "";
                };
        name = id.isEmpty() ? HostName.get() : id;
    }

    /** Adds a distributor's span counts to the reports. May be called at any time. */
    void countServices(Supplier<ReceivedSpanTotals> totals) {
        services = totals;
    }

    /**
     * Reads the consumer lag from the live-store itself, since its gauge is updated late while
     * Kafka hangs.
     */
    void measureLag(KafkaLiveStore store) {
        liveStore = Optional.of(store);
        topicId = store::topicId;
        readiness.startsWhile(store::isCatchingUp);
    }

    /**
     * Reports the ID of a distributor's topic. A topic setting that can lose spans is reported as a
     * failing task.
     */
    void checkTopic(KafkaSpanSink sink) {
        topicId = sink::topicId;
        OutcomeCounter outcomes = OutcomeCounter.addTask("span-log", shell.metrics());
        topicCheck = () -> outcomes.ended(sink.topicProblem());
    }

    /** Accepts the reports of other processes. */
    void receive(UnreportedInstances others) {
        unreported = others;
        service = Optional.of(new StatusReportService(this::accept));
        shell.grpc(service.get()::register);
    }

    /** Exchanges reports with the other replicas. */
    void joinReplicas(String ownName, Supplier<MembershipSnapshot> membership, PeerClient client) {
        name = ownName;
        receive(InstanceProbes.ofReplicas(membership, client));
        sender =
                Optional.of(
                        new StatusReportSender<>(
                                () ->
                                        membership.get().active().stream()
                                                .filter(member -> !member.name().equals(name))
                                                .toList(),
                                member -> client.stub(member, ReportsGrpc.ReportsStub.class)));
    }

    void addPage(BlockList blocks) {
        hasPage = true;
        StorageUsageStatus size = shell.storedSize(blocks);
        HttpService page =
                (ctx, _) ->
                        HttpResponse.of(
                                () ->
                                        HttpResponse.of(
                                                HttpStatus.OK, MediaType.JSON, page(size) + "\n"),
                                ctx.blockingTaskExecutor());
        shell.operatorRoute("/status/cluster", page);
        String api = shell.config().httpApiPrefix() + "/api/";
        shell.http()
                .route()
                .get(api + "status/refusals")
                .build(RoutePermission.READ.apply(this::refusals));
        shell.http()
                .decoratorUnder(
                        api,
                        (next, ctx, request) ->
                                next.serve(ctx, request)
                                        .mapHeaders(headers -> withRefusal(ctx, headers)));
    }

    /**
     * Adds a header that tells the web UI when to ask for refused spans, which saves pages a
     * request otherwise.
     */
    private ResponseHeaders withRefusal(ServiceRequestContext ctx, ResponseHeaders headers) {
        return refusals.last(Requester.admittedTenants(ctx))
                .map(last ->
                        headers.toBuilder().set("x-tempo-refused-until", last.toString()).build())
                .orElse(headers);
    }

    private HttpResponse refusals(ServiceRequestContext ctx, HttpRequest request) {
        try {
            return HttpResponse.of(
                    HttpStatus.OK, MediaType.JSON, refusals.of(Requester.of(ctx).tenants()) + "\n");
        } catch (RequestException e) {
            return ErrorResponses.answer(request.headers(), e);
        }
    }

    private ObjectNode page(StorageUsageStatus size) {
        received.add(report().build(), seconds());
        ObjectNode page = ClusterPage.of(received, unreported, this::seconds, history);
        size.writeTotals(page.withObjectProperty("storage"));
        String monolithic = shell.config().peers().enabled() ? "replicas" : "monolithic";
        return page.put(
                "mode", shell.config().target() == Target.ALL ? monolithic : "microservices");
    }

    /** Starts reporting. Call it once the HTTP port is known. */
    void start() {
        QuerierConfig.FrontendWorker worker = shell.config().querier().frontendWorker();
        if (shell.config().target() != Target.ALL && !worker.frontendAddress().isBlank()) {
            try {
                frontends =
                        Optional.of(
                                new FrontendAddresses(
                                        worker,
                                        shell.internalToken(),
                                        shell.metrics(),
                                        task::wake));
                sender = frontends.map(FrontendAddresses::sender);
            } catch (IOException | IllegalArgumentException e) {
                // A shared configuration file may name certificates that only queriers have. A
                // querier itself fails to start with this error.
                if (shell.config().target() != Target.QUERIER) {
                    LOG.warn("/status/cluster will lack this instance: {}", e.getMessage());
                }
            }
        }
        isStarted = true;
        task.start(StatusReportBuilder.INTERVAL);
    }

    private boolean accept(InstanceReport report) {
        refusals.add(report);
        return received.add(report, seconds());
    }

    private void publish() {
        topicCheck.run();
        InstanceReport report = report().build();
        var _ = accept(report);
        if (hasPage) {
            history.update(received, seconds());
        }
        sender.ifPresent(to -> to.send(report));
    }

    private InstanceReport.Builder report() {
        Config config = shell.config();
        InstanceReport.Builder report =
                check.report(Duration.ofNanos(System.nanoTime() - beganNanos));
        liveStore.stream()
                .flatMap(store -> store.status().partitions().stream())
                .map(LiveStoreStatus.Partition::lag)
                // A larger lag means that nothing of the partition has been read yet.
                .filter(lag -> lag.compareTo(RecentPartitions.KEPT_AT_MOST) < 0)
                .max(Duration::compareTo)
                .ifPresent(lag -> report.setLagSeconds(lag.toMillis() / 1e3));
        return report.setInstance(name)
                .addAllSettings(settings.current(topicId.get(), seconds()))
                .setHttpPort(shell.httpPort())
                .setZone(zone(config))
                .setVersion(BuildInfo.current().version());
    }

    /** Returns a live-store's zone from its name, such as {@code live-store-zone-a-0}. */
    private String zone(Config config) {
        String rack = config.ingest().kafka().clientRack();
        if (config.target() != Target.LIVE_STORE) {
            return rack;
        }
        Matcher inName = ZONE_IN_NAME.matcher(name);
        String ofName = inName.find() ? inName.group(1) : "";
        return Stream.of(config.liveStore().ring().instanceZone(), rack, ofName)
                .filter(zone -> !zone.isEmpty())
                .findFirst()
                .orElse("");
    }

    private long seconds() {
        return TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - beganNanos);
    }

    /**
     * Stops reporting. Unless the stop is graceful, the other instances will list this one as lost.
     */
    void stop(boolean inOrder) {
        task.close();
        if (isStarted) {
            sender.filter(_ -> inOrder).ifPresent(to -> to.send(report().build()));
            sender.ifPresent(StatusReportSender::close);
            frontends.ifPresent(FrontendAddresses::close);
        }
        service.ifPresent(StatusReportService::close);
    }
}
