package io.tempo.querier.diagnosis.incident;

import io.tempo.core.facts.RouteSeriesKey;
import io.tempo.core.names.ServiceNamer;
import io.tempo.querier.diagnosis.errors.CountedError;
import io.tempo.querier.diagnosis.errors.ErrorReport;
import io.tempo.querier.diagnosis.incident.series.CallGraph;
import io.tempo.querier.diagnosis.incident.series.StepGrid;
import io.tempo.querier.facts.EstimatedCount;
import io.tempo.querier.facts.ReportNumbers;

import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Writes the sentences that describe an incident to users.
 *
 * @param services maps the full name of a service to the name that is shown
 */
record IncidentText(CallGraph graph, UnaryOperator<String> services, StepGrid grid) {

    private static final int MAX_MESSAGE = 80;
    private static final int MAX_NAME = 60;

    private static final Pattern REFUSED =
            Pattern.compile("(?i)ECONNREFUSED|connection( to \\S+)? refused|actively refused");
    private static final Pattern NOT_FOUND =
            Pattern.compile("(?i)ENOTFOUND|UnknownHost|no such host|name or service not known");
    private static final Pattern TIMEOUT =
            Pattern.compile("(?i)time(d | |d|-)?out|deadline.exceeded");

    /**
     * Matches the name of a database, such as {@code postgresql db-1:5433/orders}, and captures the
     * system and the database.
     */
    private static final Pattern DATABASE = Pattern.compile("(\\S+) [^ /]+/(\\D.*)");

    private static final Pattern CALLEE_IN_MESSAGE =
            Pattern.compile("^(?:((?:\\S+: )?(?:HTTP|gRPC) \\w+) from \\S+|call to .+ failed)$");

    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("HH:mm:ss 'UTC'").withZone(ZoneOffset.UTC);

    /**
     * The most telling number, such as the error rate, before and during an anomaly, and a text
     * that states both.
     */
    record Figure(double before, double inside, String text) {}

    static IncidentText of(DetectedIncident detected) {
        return new IncidentText(
                detected.series().graph(),
                ServiceNamer.shortener(detected.series().ofAllEnvironments().services()),
                detected.series().grid());
    }

    /** Puts an environment before a title, unless it is "". */
    static String inEnvironment(String environment, String title) {
        return environment.isEmpty() ? title : "[" + cut(environment, MAX_NAME) + "] " + title;
    }

    String shown(String service) {
        return services.apply(service);
    }

    String nameOf(CallGraph.Node node) {
        if (node.isService()) {
            return node.name().isEmpty() ? "(unnamed service)" : shown(node.name());
        }
        Matcher database = DATABASE.matcher(node.name());
        return database.matches() ? database.group(1) + " " + database.group(2) : node.name();
    }

    private String ownerOf(Anomaly anomaly) {
        return nameOf(CallGraph.service(anomaly.subject().service()));
    }

    /**
     * Returns the service to show for an incident: the one that is blamed or, if a dependency such
     * as a database is blamed, the service that calls it.
     */
    String serviceOf(Anomaly cause, CallGraph.Node suspect) {
        String service = suspect.isService() ? suspect.name() : cause.subject().service();
        return service.isEmpty() ? "" : shown(service);
    }

    static boolean isTimeout(ErrorReport.Group group) {
        return !group.waitingFor().isEmpty() || TIMEOUT.matcher(textOf(group)).find();
    }

    static boolean isTimeout(CountedError error) {
        return error.hasWaited() || TIMEOUT.matcher(textOf(error)).find();
    }

    /** Returns whether an error says that a connection was refused. */
    static boolean isRefusal(CountedError error) {
        return REFUSED.matcher(textOf(error)).find();
    }

    private static String textOf(CountedError error) {
        return error.key().exceptionType() + " " + error.key().code() + " " + error.message();
    }

    private static String textOf(ErrorReport.Group group) {
        return group.exceptionType() + " " + group.code() + " " + group.message();
    }

    /**
     * Returns the title for an incident of errors, such as "postgresql shop refuses connections" or
     * "orders throws NumberFormatException".
     */
    String errors(Anomaly cause, ErrorReport.Group group, String message) {
        CallGraph.Node suspect = graph.suspectOf(cause.subject());
        String name = nameOf(suspect);
        if (blamesCallee(cause)) {
            // The message of an error that has only a code names the callee, as the title does.
            String text = CALLEE_IN_MESSAGE.matcher(message).replaceFirst("$1");
            return outage(suspect, group).orElse("Calls to " + name + " fail" + with(text));
        }
        String type = group.exceptionType().substring(group.exceptionType().lastIndexOf('.') + 1);
        if (group.refused() > group.failed()) {
            return name + " refuses requests" + with(message);
        }
        return type.matches("\\w+(Exception|Error)")
                ? name + " throws " + cut(type, MAX_NAME)
                : name + " fails" + with(message);
    }

    private static String with(String message) {
        return message.isBlank() ? "" : " with “" + cut(message, MAX_MESSAGE) + "”";
    }

    boolean blamesCallee(Anomaly cause) {
        return !graph.suspectOf(cause.subject())
                .equals(CallGraph.service(cause.subject().service()));
    }

    /** Says in which way a callee is down; empty if the error of its callers does not tell. */
    Optional<String> outage(CallGraph.Node callee, ErrorReport.Group group) {
        if (REFUSED.matcher(textOf(group)).find()) {
            return Optional.of(nameOf(callee) + " refuses connections");
        }
        if (NOT_FOUND.matcher(textOf(group)).find()) {
            return Optional.of(nameOf(callee) + " cannot be found");
        }
        return Optional.of(nameOf(callee) + " does not answer in time")
                .filter(_ -> isTimeout(group));
    }

    /** Returns the title for a delay, such as "postgresql shop is slow for catalog". */
    String delay(DelayAnomaly delay, CallGraph.Node suspect) {
        RouteSeriesKey subject = delay.subject();
        String owner = ownerOf(delay);
        CallGraph.Node called = graph.suspectOf(subject);
        boolean isNamed = !called.equals(CallGraph.service(subject.service()));
        if (delay.hasMoreCalls()) {
            return owner
                    + " makes more calls per request"
                    + (isNamed ? " to " + nameOf(called) : "");
        }
        return switch (subject.kind()) {
            case OWN_CODE -> owner + " is slow in its own code";
            case QUEUE -> "Messages wait longer for " + owner;
            case NETWORK ->
                    suspect.equals(called)
                            ? "Time is lost between " + nameOf(called) + " and its callers"
                            : "Time is lost between " + owner + " and the services it calls";
            default ->
                    isNamed
                            ? nameOf(called) + " is slow for " + owner
                            : "Calls from " + owner + " are slow";
        };
    }

    /** Returns the title for an SQL statement that requests run more often. */
    String repeatedQuery(DelayAnomaly delay, String statement) {
        return ownerOf(delay) + " has an N+1 query: " + cut(statement, MAX_MESSAGE);
    }

    /**
     * Returns the title for a dependency with several delayed callers, such as "postgresql shop is
     * slow for 3 services".
     */
    String slowFor(CallGraph.Node dependency, long services) {
        return nameOf(dependency) + " is slow for " + ReportNumbers.count(services, "service");
    }

    /**
     * Returns the title for a service or a consumer that stopped sending spans. A late collector
     * looks the same as a service that is down, so the title says only what was sent and does not
     * claim an outage.
     */
    String silence(
            SilenceAnomaly silence,
            String consumer,
            boolean isOngoing,
            boolean isTotal,
            boolean hasProbes) {
        if (silence.subject().kind() != RouteSeriesKey.Kind.REQUESTS) {
            return ownerOf(silence)
                    + (isOngoing ? " has taken " : " took ")
                    + (isTotal ? "no" : "hardly any")
                    + " messages"
                    + (consumer.isEmpty() ? "" : " in " + cut(consumer, MAX_NAME));
        }
        if (silence.isAnswering()) {
            return ownerOf(silence)
                    + (isOngoing ? " answers, but sends " : " answered, but sent ")
                    + (isTotal ? "no" : "hardly any")
                    + " spans";
        }
        String subject = silence.isBlackout() ? "Every service" : ownerOf(silence);
        return subject
                + (isOngoing ? " has sent " : " sent ")
                + (silence.subject().isProbe()
                        ? "fewer health checks"
                        : (isTotal ? "nothing" : "hardly anything")
                                + (hasProbes ? " but health checks" : ""))
                + (isOngoing
                        ? " since "
                                + TIME.format(Instant.ofEpochSecond(grid.second(silence.from())))
                        : "");
    }

    /**
     * Describes how much traffic is missing, such as "about 120 requests are missing". If traffic
     * has not resumed, it is counted up to the end of the time range.
     */
    String missing(List<SilenceAnomaly> silences, long endSecond) {
        SilenceAnomaly silence = silences.getFirst();
        int end = grid.stepOf(endSecond + grid.stepSeconds() - 1);
        String producer = silence.subject().otherService();
        if (silences.stream()
                .map(Anomaly::subject)
                .allMatch(one ->
                        one.kind() == RouteSeriesKey.Kind.QUEUE
                                && one.otherService().equals(producer))) {
            // Consumers of the same operation share its messages, which were sent only once.
            Map<String, Long> sent = new HashMap<>();
            for (SilenceAnomaly one : silences) {
                double messages = one.exposureUntil().applyAsDouble(Math.min(one.to(), end));
                sent.merge(one.subject().operation(), Math.round(messages), Math::max);
            }
            long total = sent.values().stream().mapToLong(Long::longValue).sum();
            return shown(producer) + " sent " + ReportNumbers.count(total, "message");
        }
        double missing = silences.stream().mapToDouble(one -> one.missingBefore(end)).sum();
        String noun =
                silence.subject().kind() != RouteSeriesKey.Kind.REQUESTS
                        ? "message"
                        : silence.isBlackout() ? "call" : "request";
        String count = ReportNumbers.count(new EstimatedCount(missing, missing).rounded(), noun);
        return (silence.isAnswering() ? "the spans of " : "") + "about " + count + " are missing";
    }

    /**
     * Describes the harm of an incident, such as "242 requests failed in GET /products and POST
     * /checkout".
     */
    String harm(String outcome, long requests, boolean isEstimate, List<ErrorReport.Root> routes) {
        List<String> names =
                routes.stream()
                        .map(one -> cut(one.operation(), MAX_NAME))
                        .filter(name -> !name.isEmpty())
                        .distinct()
                        .toList();
        String where =
                names.size() > 2
                        ? names.get(0) + ", " + names.get(1) + " and others"
                        : String.join(" and ", names);
        String count = (isEstimate ? "about " : "") + ReportNumbers.count(requests, "request");
        return count + " " + outcome + (where.isEmpty() ? "" : " in " + where);
    }

    Figure figure(Anomaly anomaly) {
        return figure(anomaly, OptionalDouble.empty());
    }

    /** Returns an anomaly's figure, with an estimate in place of an error rate if there is one. */
    Figure figure(Anomaly anomaly, OptionalDouble estimate) {
        return switch (anomaly) {
            case ErrorAnomaly errors -> errorRate(errors, estimate);
            case DelayAnomaly delay -> delay.hasMoreCalls() ? calls(delay) : duration(delay);
            case SilenceAnomaly silence -> requestRate(silence);
        };
    }

    private Figure errorRate(ErrorAnomaly errors, OptionalDouble estimate) {
        double inside = estimate.orElse(errors.inside().errorRate());
        String route = errors.subject().route();
        double before = errors.hasBaseline() ? errors.before().errorRate() : 0;
        return new Figure(
                before,
                inside,
                (errors.hasBaseline() ? ReportNumbers.percent(before) + " → " : "")
                        + (estimate.isPresent() ? "about " : "")
                        + ReportNumbers.percent(inside)
                        + " of "
                        + (route.isEmpty() ? "the requests to " : cut(route, MAX_NAME) + " in ")
                        + ownerOf(errors));
    }

    private static Figure calls(DelayAnomaly delay) {
        double before = delay.usual().meanCalls();
        double inside = delay.slow().meanCalls();
        String calls = ReportNumbers.change(before, inside) + " calls a request, ";
        return new Figure(before, inside, calls + duration(delay).text() + " in these calls");
    }

    private static Figure duration(DelayAnomaly delay) {
        double before = delay.usual().meanMillis();
        double inside = delay.slow().meanMillis();
        String text = ReportNumbers.duration(before) + " → " + ReportNumbers.duration(inside);
        return new Figure(before, inside, text);
    }

    private static Figure requestRate(SilenceAnomaly silence) {
        double before = 60 * silence.usualPerSecond();
        double inside = 60 * silence.arrived().requests() / (double) silence.period().seconds();
        return new Figure(before, inside, ReportNumbers.change(before, inside) + " a minute");
    }

    /** Describes in one line an anomaly that is a consequence of an incident's cause. */
    String consequence(Anomaly anomaly) {
        String what =
                switch (anomaly) {
                    case DelayAnomaly delay -> delay(delay, graph.suspectOf(delay.subject()));
                    case ErrorAnomaly errors ->
                            ownerOf(errors) + (errors.fails() ? " fails" : " has errors");
                    case SilenceAnomaly silence ->
                            ownerOf(silence)
                                    + (silence.isAnswering()
                                            ? " answers, but sends no spans"
                                            : " gets less work");
                };
        return what + ": " + figure(anomaly).text();
    }

    /** Describes in one line another phase of an outage than the one in its title. */
    static String phase(long startSecond, String what) {
        return "From " + TIME.format(Instant.ofEpochSecond(startSecond)) + ", " + what;
    }

    /**
     * Returns the title for a delay whose requests lack a call, such as "web probably waits for
     * cart".
     */
    String waitsFor(DelayAnomaly delay, List<MissingCalls.Callee> callees) {
        return ownerOf(delay)
                + " probably waits for "
                + callees.stream()
                        .map(one -> (nameOf(one.node()) + " " + cut(one.route(), MAX_NAME)).strip())
                        .collect(Collectors.joining(" or "));
    }

    /** Describes a route in which a delay is much longer than in the incident as a whole. */
    String slowerRoute(Anomaly delay) {
        return cut(delay.subject().route(), MAX_NAME) + " is slower still: " + figure(delay).text();
    }

    private static String cut(String text, int most) {
        String line = text.strip().lines().findFirst().orElse("");
        return line.codePointCount(0, line.length()) <= most
                ? line
                : line.substring(0, line.offsetByCodePoints(0, most - 1)) + "…";
    }
}
