package io.tempo.querier.diagnosis;

import static io.tempo.querier.diagnosis.SpanSource.Call.client;
import static io.tempo.querier.diagnosis.SpanSource.Call.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.assertj.core.api.Assertions.within;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.HashMultiset;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.Multiset;

import io.tempo.querier.diagnosis.SpanSource.Call;
import io.tempo.querier.diagnosis.changes.ChangeReport.Finding;
import io.tempo.querier.diagnosis.errors.ErrorReport.Group;
import io.tempo.querier.diagnosis.errors.ErrorReportBuilder;
import io.tempo.querier.diagnosis.incident.FaultState;
import io.tempo.querier.diagnosis.incident.IncidentFinder;
import io.tempo.querier.diagnosis.incident.IncidentReport.Incident;
import io.tempo.querier.diagnosis.incident.Severity;
import io.tempo.querier.diagnosis.map.ServiceMap;

import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;

/**
 * One route has a constant error, an outage and a broken canary, and another retries its failed
 * calls. Errors, incidents, alerts and Changes must judge and count each error by itself. Times are
 * seconds from the first request.
 */
class MixedErrorsProperties {
    private static final long START = 36_000;
    private static final int RANGE = 1200;
    private static final int END = 2 * RANGE;
    private static final int RATE = 3;
    private static final int RELEASE = 2000;
    private static final int RETRIES_FROM = 1600;
    private static final int RETRIES_TO = 1840;
    private static final int ATTEMPTS = 3;

    private static final String CONSTANT = "deadlock detected";
    private static final String OUTAGE = "disk is full";
    private static final String CANARY = "no such field";
    private static final String RETRIED = "bank is busy";

    private SpanSource source;

    /** The seconds of the requests that each error has failed. */
    private ListMultimap<String, Integer> failed;

    private long handled;

    @Property(tries = 4, shrinking = ShrinkingMode.OFF)
    void eachErrorHasItsTrueVerdictAndCount(@ForAll long seed) throws Exception {
        Random random = new Random(seed);
        generate(random, random.nextDouble(0.02, 0.25), random.nextDouble(0.5, 0.7));
        assertErrors();
        assertIncidents();
        assertCanaryIsNew(RANGE);
        assertCanaryIsNew(END - 120);
        // The range has neither the outage nor the canary.
        assertThat(findings(RANGE - 600, RANGE - 1, "{ status = error }", ""))
                .extracting(Finding::message, Finding::usual)
                .containsExactly(tuple(CONSTANT, true));
        assertThat(findings(RANGE, RETRIES_FROM - 1, "{ status = error }", ""))
                .extracting(Finding::usual)
                .containsExactly(false);
    }

    /**
     * Production's database is slow, then times out, and then refuses connections. {@code shop} has
     * two server spans, {@code admin} makes a fiftieth of the calls, and staging stays healthy or
     * has the same outage.
     */
    @Property(tries = 3, shrinking = ShrinkingMode.OFF)
    void anOutageInPhasesIsOneIncidentOfItsEnvironment(@ForAll long seed) throws Exception {
        Random random = new Random(seed);
        int slow = 600 + random.nextInt(60);
        int timesOut = slow + random.nextInt(2) * random.nextInt(90, 300);
        int refuses = timesOut + random.nextInt(70, 200);
        int over = refuses + random.nextInt(70, 300);
        int end = over + 300;
        List<String> affected = random.nextBoolean() ? List.of("prod") : List.of("prod", "staging");
        Multiset<String> failures = HashMultiset.create();
        Multiset<String> requests = HashMultiset.create();
        source = new SpanSource();
        for (int second = 0; second < end; second++) {
            for (String environment : List.of("prod", "prod", "staging")) {
                int time = affected.contains(environment) && second < over ? second : 0;
                String error =
                        time >= refuses
                                ? "connection refused"
                                : time >= timesOut ? "i/o timeout" : "";
                double millis =
                        time >= refuses ? 1 : time >= timesOut ? 2000 : time >= slow ? 900 : 5;
                String service = random.nextInt(50) == 0 ? "admin" : "shop";
                Call query =
                        client(service, millis)
                                .with("db.system", "redis")
                                .failing(error)
                                .inEnvironment(environment);
                Call request =
                        server(service, 5, query)
                                .failing(error.isEmpty() ? "" : "500")
                                .inEnvironment(environment);
                source.add(
                        START + second,
                        1,
                        service.equals("shop")
                                ? server(service, 1, request).inEnvironment(environment)
                                : request);
                requests.add(service);
                failures.add(environment, error.isEmpty() ? 0 : 1);
                failures.add(service, error.isEmpty() ? 0 : 1);
            }
        }
        source.inBlocks(_ -> 0);

        List<Incident> incidents =
                source.ask(session -> IncidentFinder.find(session, range("", 0, end - 1), Set.of()))
                        .incidents();

        assertThat(incidents)
                .as(
                        "%s",
                        incidents.stream()
                                .map(one -> one.id() + " " + one.description().text())
                                .toList())
                .extracting(
                        Incident::environment, Incident::severity, one -> one.impact().requests())
                .containsExactlyInAnyOrderElementsOf(
                        affected.stream()
                                .map(one ->
                                        tuple(one, Severity.CRITICAL, (long) failures.count(one)))
                                .toList());
        assertThat(incidents)
                .allMatch(one -> one.impact().before() == 0 && one.impact().inside() > 0.95);
        assertThat(source.map(range("", 0, end - 1)).nodes())
                .filteredOn(node -> node.name().equals("shop"))
                .extracting(ServiceMap.Node::requests, ServiceMap.Node::failed)
                .containsExactly(
                        tuple((long) requests.count("shop"), (long) failures.count("shop")));
    }

    @Example
    void aCanaryThatFailsLessOftenThanTheConstantErrorIsFound() throws Exception {
        generate(new Random(1), 0.35, 0.2);
        assertCanaryIsNew(RELEASE);
    }

    @Example
    void aCanaryThatWasSlowBeforeTheRangeIsStillNew() throws Exception {
        source = new SpanSource();
        for (int second = 0; second < END; second += 60) {
            source.add(START + second, 40, server("cart", 5).inVersion("1"));
            source.add(START + second, 5, server("cart", 500).inVersion("2"));
        }
        assertThat(findings(END - 300, END - 1, version("2"), version("1")))
                .extracting(Finding::kind, Finding::usual)
                .containsExactly(tuple("slower", false));
    }

    private void generate(Random random, double constant, double canary) {
        source = new SpanSource();
        failed = ArrayListMultimap.create();
        handled = 0;
        int from = RANGE + 50 + random.nextInt(60);
        int to = from + 150 + random.nextInt(60);
        double outage = random.nextDouble(0.2, 0.5);
        double ofCanary = random.nextDouble(0.2, 0.35);
        double ofAttempt = random.nextDouble(0.7, 0.8);
        for (int number = 0; number < END * RATE; number++) {
            int second = number / RATE;
            boolean isCanary = second >= RELEASE && random.nextDouble() < ofCanary;
            double draw = random.nextDouble() - constant;
            String error = draw < 0 ? CONSTANT : "";
            if (draw >= 0 && draw < outage && second >= from && second < to) {
                error = OUTAGE;
            } else if (draw >= 0 && draw < canary && isCanary) {
                error = CANARY;
            }
            failed.put(error, second);
            source.add(
                    START + second,
                    1,
                    server("cart", 5).failing(error).inVersion(isCanary ? "2" : "1"));
        }
        for (int second = 0; second < END; second++) {
            boolean isBusy = second >= RETRIES_FROM && second < RETRIES_TO;
            source.add(START + second, 1, payment(second, random, isBusy ? ofAttempt : 0));
        }
    }

    private Call payment(int second, Random random, double ofAttempt) {
        Call call = client("billing", 1).with("server.address", "bank");
        List<Call> calls = new ArrayList<>();
        while (calls.size() < ATTEMPTS && random.nextDouble() < ofAttempt) {
            calls.add(call.failing(RETRIED));
        }
        if (calls.size() == ATTEMPTS) {
            failed.put(RETRIED, second);
            return server("billing", 5, calls.toArray(Call[]::new)).failing("500");
        }
        handled += calls.isEmpty() ? 0 : 1;
        calls.add(call.ok());
        return server("billing", 5, calls.toArray(Call[]::new)).ok();
    }

    private long failedInRange(String error) {
        return failed.get(error).stream().filter(second -> second >= RANGE).count();
    }

    private void assertErrors() throws Exception {
        List<Group> groups =
                source.ask(session ->
                                ErrorReportBuilder.report(session, range("", RANGE, END - 1), 60))
                        .groups();
        assertThat(groups)
                .extracting(Group::message, Group::trend, Group::failed, Group::handled)
                .containsExactlyInAnyOrder(
                        tuple(CONSTANT, "", failedInRange(CONSTANT), 0L),
                        tuple(OUTAGE, "new", failedInRange(OUTAGE), 0L),
                        tuple(CANARY, "new", failedInRange(CANARY), 0L),
                        tuple(RETRIED, "new", failedInRange(RETRIED), handled));
        for (Group group : groups) {
            assertThat(group.examples())
                    .extracting(example -> (int) (example.startUnixMs() / 1000 - START))
                    .as("examples of %s", group.message())
                    .isSubsetOf(failed.get(group.message()));
        }
    }

    private void assertIncidents() throws Exception {
        DiagnosisFilter range = range("", RANGE, END - 1);
        List<Incident> found =
                source.ask(session ->
                                IncidentFinder.find(
                                        session, range, Set.of(IncidentFinder.Detail.CHART)))
                        .incidents();
        assertThat(found)
                .extracting(one -> one.cause().message(), one -> one.impact().requests())
                .containsExactlyInAnyOrder(
                        tuple(OUTAGE, failedInRange(OUTAGE)),
                        tuple(CANARY, failedInRange(CANARY)),
                        tuple(RETRIED, failedInRange(RETRIED)));
        for (Incident one : found) {
            List<Integer> seconds = failed.get(one.cause().message());
            boolean isRetried = one.cause().message().equals(RETRIED);
            int first = isRetried ? RETRIES_FROM : seconds.getFirst();
            int last = isRetried ? RETRIES_TO : seconds.getLast();
            double share = seconds.size() / ((last - first + 1.0) * (isRetried ? 1 : RATE));
            assertThat(one.time().startUnixMs() / 1000 - START).isCloseTo(first, within(9L));
            assertThat(one.description().harm()).startsWith(seconds.size() + " requests failed");
            assertThat(one.impact().before()).isZero();
            assertThat(one.impact().inside()).isCloseTo(share, within(0.05));
            assertThat(
                            one.chart().values().stream()
                                    .mapToDouble(value -> value == null ? 0 : value)
                                    .sum())
                    .as("chart of %s", one.description().text())
                    .isCloseTo(
                            seconds.size() * 1000.0 / one.chart().stepMs() / (isRetried ? 1 : RATE),
                            within(1.0));
        }
        List<FaultState> states =
                source.ask(session -> IncidentFinder.states(session, range, Severity.WARNING));
        assertThat(states)
                .filteredOn(state -> state.severity() == Severity.CRITICAL)
                .extracting(state -> state.incident().orElseThrow().cause().message())
                .containsExactlyInAnyOrder(OUTAGE, CANARY, RETRIED);
    }

    private void assertCanaryIsNew(int from) throws Exception {
        assertThat(findings(from, END - 1, version("2"), version("1")))
                .extracting(Finding::kind, Finding::message, Finding::usual)
                .containsExactly(tuple("errors", CANARY, false));
    }

    private static String version(String name) {
        return "{ resource.service.name = `cart` && resource.service.version = `" + name + "` }";
    }

    private List<Finding> findings(int from, int to, String query, String baseline)
            throws Exception {
        return source.ask(session ->
                        SpanSource.changes(
                                session, range(query, from, to), range(baseline, from, to), false))
                .findings();
    }

    private static DiagnosisFilter range(String query, int from, int to) {
        return DiagnosisFilter.of(query, START + from, START + to);
    }
}
