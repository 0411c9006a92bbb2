package io.tempo.app.cluster;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;

import io.tempo.app.cluster.InstanceStatus.State;
import io.tempo.app.clusterpb.InstanceReport;
import io.tempo.app.clusterpb.ServiceRate;
import io.tempo.app.clusterpb.Symptom;

import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;

/** The content of {@code /status/cluster}, as {@code docs/api/operations.md} describes it. */
public final class ClusterPage {

    private static final long BUCKET_KNOWN_SECONDS = 60;

    private final ClusterView view;
    private final ProblemHistory.Snapshot problems;

    private ClusterPage(ClusterView view, ProblemHistory.Snapshot problems) {
        this.view = view;
        this.problems = problems;
    }

    /**
     * Evaluates the reports. Blocks for a few seconds if an instance has to be probed.
     *
     * @param seconds the monotonic clock that {@code reports} uses
     */
    public static ObjectNode of(
            ReceivedStatusReports reports,
            UnreportedInstances others,
            LongSupplier seconds,
            ProblemHistory history) {
        List<InstanceStatus> unreported =
                others.find(reports.view(seconds.getAsLong(), List.of()).instances());
        long now = seconds.getAsLong();
        ClusterView view = reports.view(now, unreported);
        return new ClusterPage(view, history.update(view, now)).json();
    }

    private ObjectNode json() {
        ObjectNode page = JsonNodeFactory.instance.objectNode();
        Optional<String> unknown = unknown();
        page.put(
                "verdict",
                problems.current().isEmpty()
                        ? unknown.map(_ -> "unknown").orElse("healthy")
                        : "degraded");
        unknown.ifPresent(reason -> page.put("unknown", reason));
        ArrayNode listed = page.putArray("problems");
        problems.current().forEach(entry -> write(entry, listed.addObject()));
        ArrayNode ended = page.putArray("endedProblems");
        problems.ended()
                .forEach(entry ->
                        write(entry, ended.addObject().put("until", entry.until().toString())));
        ArrayNode hints = page.putArray("hints");
        ScalingHints.of(view)
                .forEach((target, text) ->
                        hints.addObject().put("target", target.text()).put("text", text));
        ArrayNode components = page.putArray("components");
        view.components().forEach(component -> write(component, components.addObject()));
        if (view.components().equals(ComponentDescription.MICROSERVICES)) {
            boolean isDoubtful =
                    view.instances().stream().anyMatch(one -> one.has(Symptom.Kind.KAFKA));
            page.putObject("kafka")
                    .put("state", isBlamed("kafka") ? "failing" : isDoubtful ? "unknown" : "ok");
        }
        page.putObject("storage").put("state", storageState());
        ArrayNode instances = page.putArray("instances");
        view.instances().forEach(instance -> write(instance, instances.addObject()));
        writeServices(page.putArray("services"));
        return page;
    }

    private static void write(ProblemHistory.Entry entry, ObjectNode row) {
        ClusterProblem problem = entry.problem();
        row.put("kind", problem.kind())
                .put("cause", problem.cause())
                .put("effect", problem.effect())
                .put("nextStep", problem.nextStep())
                .put("since", entry.since().toString());
        problem.components().forEach(row.putArray("components")::add);
    }

    private String storageState() {
        if (isBlamed("storage")) {
            return "failing";
        }
        long silence =
                view.instances().stream()
                        .filter(one -> one.report().hasSecondsSinceBucketResponse())
                        .mapToLong(one ->
                                one.report().getSecondsSinceBucketResponse() + one.silentSeconds())
                        .min()
                        .orElse(0); // a local folder
        return silence > BUCKET_KNOWN_SECONDS ? "unknown" : "ok";
    }

    /**
     * Returns why the cluster's state is unknown, so that it cannot be called <i>healthy</i> even
     * without problems.
     */
    private Optional<String> unknown() {
        if (view.isOverLimit()) {
            return Optional.of(
                    "Over "
                            + ReceivedStatusReports.MAX_INSTANCES
                            + " instances report, and the others are left out.");
        }
        if (view.unknown().isEmpty()) {
            return view.gone().stream()
                    .filter(component -> !isBlamed(component.target().text()))
                    .map(component ->
                            "No %s runs at the moment. %s"
                                    .formatted(component.noun(), component.loss()))
                    .reduce((first, second) -> first + " " + second);
        }
        return Optional.of(
                "No report has arrived since this query-frontend started from: "
                        + view.unknown().stream()
                                .map(ComponentDescription::noun)
                                .collect(Collectors.joining(", "))
                        + ". They are down, or lack"
                        + " querier.frontend_worker.frontend_address with its token and TLS"
                        + " settings.");
    }

    private boolean isBlamed(String component) {
        return problems.current().stream()
                .anyMatch(entry -> entry.problem().components().contains(component));
    }

    private void write(ComponentDescription component, ObjectNode row) {
        List<InstanceStatus> running = view.running(component.target());
        List<InstanceReport> reports =
                running.stream()
                        .filter(one -> one.state() == State.REPORTING)
                        .map(InstanceStatus::report)
                        .toList();
        row.put("target", component.target().text())
                .put("required", component.isRequired())
                .put("state", state(component, running))
                .put("atFault", isBlamed(component.target().text()))
                .put("instances", running.size())
                .put("unit", component.unit());
        if (!reports.isEmpty()) {
            row.put(
                    "perSecond",
                    rounded(reports.stream().mapToDouble(InstanceReport::getThroughput).sum()));
        }
        reports.stream()
                .filter(InstanceReport::hasLagSeconds)
                .mapToDouble(InstanceReport::getLagSeconds)
                .max()
                .ifPresent(lag -> row.put("lagSeconds", Math.round(lag)));
        running.stream()
                .flatMapToLong(one -> one.lagRecords().stream())
                .max()
                .ifPresent(lag -> row.put("lagRecords", lag));
    }

    private String state(ComponentDescription component, List<InstanceStatus> running) {
        boolean isBlamed = isBlamed(component.target().text());
        if (view.unknown().contains(component)) {
            return "unknown";
        }
        if (running.isEmpty()) {
            return isBlamed ? "missing" : component.isRequired() ? "waiting" : "unused";
        }
        if (running.stream().noneMatch(one -> state(one).equals("ready"))) {
            return state(running.getFirst());
        }
        return isBlamed ? "degraded" : "ok";
    }

    private static String state(InstanceStatus one) {
        if (one.state() != State.REPORTING) {
            return one.state().name().toLowerCase(Locale.ROOT);
        }
        if (one.report().getStarting()) {
            return "starting";
        }
        return one.has(Symptom.Kind.UNREADY) ? "unready" : "ready";
    }

    private void write(InstanceStatus one, ObjectNode row) {
        InstanceReport report = one.report();
        String reason =
                switch (one.state()) {
                    case REPORTING ->
                            one.symptom(Symptom.Kind.UNREADY)
                                    .map(Symptom::getDetail)
                                    .orElse(report.getNote());
                    case PRESENT -> "responds, but does not report";
                    case LOST -> "silent for " + ClusterProblem.time(one.silentSeconds());
                    case STOPPED ->
                            "shut down " + ClusterProblem.time(one.silentSeconds()) + " ago";
                };
        row.put("target", one.target().text())
                .put("instance", one.name())
                .put("zone", report.getZone())
                .put("version", report.getVersion())
                .put("state", state(one))
                .put("atFault", isBlamed(one.target().text()))
                .put("reason", reason);
        one.lagRecords().ifPresent(lag -> row.put("lagRecords", lag));
        if (one.state() == State.REPORTING) {
            row.put("httpPort", report.getHttpPort())
                    .put("uptimeSeconds", report.getUptimeSeconds())
                    .put("cpuCores", rounded(report.getCpuCores()))
                    .put("cpuLimitCores", report.getCpuLimitCores())
                    .put("heapBytes", report.getHeapBytes())
                    .put("heapLimitBytes", report.getHeapLimitBytes())
                    .put("perSecond", rounded(report.getThroughput()))
                    .put("unit", ComponentDescription.of(one.target()).unit());
            if (report.hasLagSeconds()) {
                row.put("lagSeconds", Math.round(report.getLagSeconds()));
            }
        }
    }

    private void writeServices(ArrayNode rows) {
        Map<List<String>, ServiceRate> sums = new LinkedHashMap<>();
        for (InstanceStatus one : view.where(InstanceStatus::runs)) {
            for (ServiceRate rate : one.report().getServicesList()) {
                sums.merge(List.of(rate.getTenant(), rate.getService()), rate, ClusterPage::sum);
            }
        }
        sums.values().stream()
                .sorted(Comparator.comparingDouble(ServiceRate::getBytes).reversed())
                .forEach(rate ->
                        rows.addObject()
                                .put("tenant", rate.getTenant())
                                .put("service", rate.getService())
                                .put("spansPerSecond", rounded(rate.getSpans()))
                                .put("bytesPerSecond", rounded(rate.getBytes()))
                                .put("refusedPerSecond", rounded(rate.getRefusedSpans())));
    }

    private static ServiceRate sum(ServiceRate a, ServiceRate b) {
        return a.toBuilder()
                .setSpans(a.getSpans() + b.getSpans())
                .setBytes(a.getBytes() + b.getBytes())
                .setRefusedSpans(a.getRefusedSpans() + b.getRefusedSpans())
                .build();
    }

    private static double rounded(double value) {
        return Math.round(100 * value) / 100.0;
    }
}
