package io.tempo.querier.diagnosis.incident;

import static io.tempo.querier.diagnosis.SpanSource.Call.client;
import static io.tempo.querier.diagnosis.SpanSource.Call.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.google.common.collect.Collections2;
import com.google.common.collect.Iterables;

import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.Span.SpanKind;
import io.tempo.core.testing.FullSuite;
import io.tempo.querier.diagnosis.DiagnosisFilter;
import io.tempo.querier.diagnosis.RealTraffic;
import io.tempo.querier.diagnosis.SpanSource;
import io.tempo.querier.diagnosis.SpanSource.Call;
import io.tempo.querier.diagnosis.changes.ChangeAnalyzer;
import io.tempo.querier.diagnosis.incident.IncidentReport.Incident;
import io.tempo.querier.facts.plan.TestBudgets;

import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.DoubleSupplier;
import java.util.function.Predicate;

/**
 * Incidents of random kind, start and length, in traffic with heavy tails, stalls and a warm-up.
 */
class IncidentProperties {

    private static final long HOUR = 3600;
    private static final long START = 10 * HOUR;
    private static final long END = START + 2 * HOUR;

    /** The traffic of a test is spread over minutes, so its faults have vague edges. */
    private static final long NEAR = 90;

    /** Each fault is in a service of its own. */
    enum Planted {
        ERRORS(IncidentKind.ERRORS, "stock"),
        SLOWER(IncidentKind.SLOWER, "cart"),
        QUERIES(IncidentKind.MORE_CALLS, "price"),
        SILENCE(IncidentKind.FEWER_CALLS, "audit");

        final IncidentKind kind;
        final String service;

        Planted(IncidentKind kind, String service) {
            this.kind = kind;
            this.service = service;
        }
    }

    private record Fault(Planted planted, long from, long to) {
        boolean is(Planted other, long second) {
            return planted == other && second >= from && second < to;
        }
    }

    @Property(tries = 3, shrinking = ShrinkingMode.OFF)
    @FullSuite
    void eachFaultIsOneIncidentWhateverTheRange(@ForAll long seed) throws Exception {
        Random random = new Random(seed);
        List<Fault> faults = new ArrayList<>();
        List<Planted> order = new ArrayList<>(List.of(Planted.values()));
        Collections.shuffle(order, random);
        long from = START + 60L * (20 + random.nextInt(40));
        for (Planted planted : order) {
            // The faults overlap, but no two begin together.
            from += 60L * (4 + random.nextInt(4));
            faults.add(new Fault(planted, from, from + 60L * (8 + random.nextInt(12))));
        }
        SpanSource source = traffic(random, faults);
        if (random.nextBoolean()) {
            source.inBlocks(one ->
                    TimeUnit.NANOSECONDS.toMinutes(
                                    one.getScopeSpans(0).getSpans(0).getEndTimeUnixNano())
                            / 20);
        }
        List<Incident> incidents = find(source, "", START, END - 1);

        assertThat(incidents).as("%s", faults).hasSameSizeAs(faults);
        for (Fault fault : faults) {
            Incident one =
                    Iterables.getOnlyElement(
                            Collections2.filter(
                                    incidents,
                                    found -> found.service().equals(fault.planted.service)));
            assertThat(one.kind()).isEqualTo(fault.planted.kind);
            assertThat(one.time().startUnixMs() / 1000).isCloseTo(fault.from, within(NEAR));
            assertThat(one.time().endUnixMs() / 1000).isCloseTo(fault.to, within(NEAR));
            assertThat(one.time().ongoing()).isFalse();
            if (fault.planted == Planted.ERRORS) {
                assertThat(one.cause().message()).isEqualTo("sold out");
                assertThat(one.impact().inside()).isCloseTo(0.6, within(0.2));
                assertThat(one.release())
                        .extracting(
                                IncidentReport.Release::version, IncidentReport.Release::previous)
                        .containsExactly("2", "1");
            }
            long start = fault.from - NEAR - random.nextInt(3 * (int) HOUR);
            assertThat(find(source, "", start, fault.to + NEAR + random.nextInt(2 * (int) HOUR)))
                    .contains(one);
            // A range that ends within it does not take it for ongoing.
            assertThat(find(source, "", fault.from + 200, fault.from + 300)).contains(one);
            IncidentId id = IncidentId.parse(one.id()).orElseThrow();
            assertThat(
                            source.ask(traces -> IncidentFinder.withId(traces, "", id, Set.of()))
                                    .incidents())
                    .containsExactly(one);
            assertThat(
                            find(
                                    source,
                                    "{ resource.service.name = `" + one.service() + "` }",
                                    START,
                                    END - 1))
                    .extracting(Incident::id)
                    .contains(one.id());
        }
    }

    @Property(tries = 2, shrinking = ShrinkingMode.OFF)
    void noiseIsNoIncident(@ForAll long seed) throws Exception {
        assertThat(find(traffic(new Random(seed), List.of()), "", START, END - 1)).isEmpty();
    }

    @Example
    void aDatabaseThatIsDownIsOneIncidentForAllItsServices() throws Exception {
        SpanSource source = new SpanSource();
        for (int minute = 0; minute < 20; minute++) {
            String error = minute >= 15 ? "connect ECONNREFUSED 10.0.0.7:5432" : "";
            for (String service : List.of("cart", "orders")) {
                Call query =
                        client(service, 2)
                                .with("db.system", "postgresql")
                                .with("db.name", "shop")
                                .with("server.address", "db-1")
                                .failing(error);
                source.add(
                        1200 + 60 * minute,
                        service.length(),
                        server(service, 5, query)
                                .named("GET /" + service)
                                .failing(error.isEmpty() ? "" : "500"));
            }
        }
        assertThat(inTwentyMinutes(source))
                .singleElement()
                .satisfies(one -> {
                    assertThat(one.description().text())
                            .isEqualTo(
                                    "postgresql shop refuses connections: 50 requests"
                                            + " failed in GET /orders and GET /cart; 0% → 100%"
                                            + " of GET /cart in cart");
                    assertThat(one.time().ongoing()).isTrue();
                });
    }

    @Example
    void anOutageKeepsItsIdWhenAnotherCallerTakesTheLead() throws Exception {
        Set<String> ids = new HashSet<>();
        for (String busier : List.of("cart", "orders")) {
            SpanSource source = new SpanSource();
            for (int minute = 0; minute < 20; minute++) {
                String error = minute >= 15 ? "connection refused" : "";
                for (String service : List.of("cart", "orders")) {
                    Call query = client(service, 2).with("db.system", "postgresql").failing(error);
                    source.add(
                            1200 + 60 * minute,
                            service.equals(busier) ? 100 : 10,
                            server(service, 5, query).failing(error.isEmpty() ? "" : "500"));
                }
            }
            inTwentyMinutes(source).forEach(one -> ids.add(one.id()));
        }
        assertThat(ids).hasSize(1);
    }

    @Example
    void theSilentConsumersOfOneServiceAreToldApart() throws Exception {
        SpanSource source = new SpanSource();
        for (int minute = 0; minute < 20; minute++) {
            source.add(1200 + 60 * minute, 30, server("web", 5))
                    .add(1200 + 60 * minute, minute < 10 ? 30 : 0, consumer("mails process"))
                    .add(1200 + 60 * minute, minute < 15 ? 30 : 0, consumer("bills process"));
        }
        List<Incident> found = inTwentyMinutes(source);

        assertThat(found)
                .extracting(incident -> incident.description().title())
                .containsExactly(
                        "worker has taken no messages in mails process",
                        "worker has taken no messages in bills process");
        assertThat(found).extracting(IncidentProperties::causeOf).doesNotHaveDuplicates();
    }

    @Example
    void aSilenceKeepsItsIdWhenAnotherConsumerResumes() throws Exception {
        for (String resuming : List.of("mails process", "bills process")) {
            String cause = causeOf(Iterables.getOnlyElement(silentQueues(resuming, 0)));
            for (int minutesSince : new int[] {1, 10}) {
                List<Incident> found = silentQueues(resuming, minutesSince);

                assertThat(found)
                        .filteredOn(incident -> incident.time().ongoing())
                        .extracting(IncidentProperties::causeOf)
                        .as("%s resumed %d minutes ago", resuming, minutesSince)
                        .containsExactly(cause);
                assertThat(found).extracting(Incident::id).doesNotHaveDuplicates();
            }
        }
    }

    /** Two consumers stop together, and one resumes after six minutes, some minutes ago. */
    private static List<Incident> silentQueues(String resuming, int minutesSince) throws Exception {
        SpanSource source = new SpanSource();
        int minutes = 16 + minutesSince;
        long start = SpanSource.PRESENT - 60L * minutes;
        for (int minute = 0; minute < minutes; minute++) {
            source.add(start + 60L * minute, 30, server("web", 5));
            for (String queue : List.of("mails process", "bills process")) {
                if (minute < 10 || (minute >= 16 && queue.equals(resuming))) {
                    int messages = queue.startsWith("mails") ? 90 : 30;
                    source.add(start + 60L * minute, messages, consumer(queue));
                }
            }
        }
        return find(source, "", start, SpanSource.PRESENT);
    }

    @Example
    void theMessagesOfConsumersThatStopTogetherAreAddedUp() throws Exception {
        assertThat(harmOfTwoQueues("web")).isEqualTo("web sent 450 messages");
        assertThat(harmOfTwoQueues("shop")).isEqualTo("about 450 messages are missing");
    }

    /** Two consumers have missed 60 and 30 messages a minute for five minutes. */
    private static String harmOfTwoQueues(String secondProducer) throws Exception {
        SpanSource source = new SpanSource();
        for (int minute = 0; minute < 20; minute++) {
            boolean isTaken = minute < 15;
            source.add(1200 + 60 * minute, 60, sending("web", "mails send", isTaken, "mails"))
                    .add(
                            1200 + 60 * minute,
                            30,
                            sending(secondProducer, "bills send", isTaken, "bills"));
        }
        return Iterables.getOnlyElement(inTwentyMinutes(source)).description().harm();
    }

    @Example
    void aMessageForTwoSilentConsumersIsSentOnce() throws Exception {
        SpanSource source = new SpanSource();
        for (int minute = 0; minute < 20; minute++) {
            source.add(
                    1200 + 60 * minute, 30, sending("web", "send", minute < 15, "mails", "bills"));
        }
        assertThat(inTwentyMinutes(source))
                .extracting(incident -> incident.description().harm())
                .containsExactly("web sent 150 messages");
    }

    @Example
    void theUsualRateOfANewConsumerCountsFromItsFirstMessage() throws Exception {
        SpanSource source = new SpanSource();
        for (int minute = 0; minute < 20; minute++) {
            source.add(1200 + 60 * minute, 30, server("admin", 5))
                    .add(
                            1200 + 60 * minute,
                            minute < 8 ? 0 : 120,
                            sending("web", "send", minute < 16, "mails"));
        }
        assertThat(Iterables.getOnlyElement(inTwentyMinutes(source)).description().text())
                .endsWith("; 120 → 0 a minute");
    }

    private static Call sending(
            String producer, String operation, boolean isTaken, String... consumers) {
        Call[] taken =
                Arrays.stream(consumers)
                        .filter(_ -> isTaken)
                        .map(IncidentProperties::consumer)
                        .toArray(Call[]::new);
        return server(
                producer,
                5,
                client(producer, 1, taken)
                        .named(operation)
                        .with(span -> span.setKind(SpanKind.SPAN_KIND_PRODUCER)));
    }

    private static String causeOf(Incident incident) {
        return IncidentId.parse(incident.id()).orElseThrow().cause();
    }

    private static Call consumer(String name) {
        return server("worker", 5)
                .named(name)
                .with(span -> span.setKind(SpanKind.SPAN_KIND_CONSUMER));
    }

    @Example
    void aRouteThatIsMuchSlowerThanTheFigureIsNamed() throws Exception {
        SpanSource source = new SpanSource();
        for (int minute = 0; minute < 20; minute++) {
            int first = minute >= 8 ? 1000 : 20;
            int second = minute >= 13 && minute < 15 ? 4000 : 20;
            source.add(1200 + 60 * minute, 30, server("web", first).named("GET /a"))
                    .add(1200 + 60 * minute, 30, server("web", second).named("GET /b"));
        }
        assertThat(inTwentyMinutes(source))
                .flatExtracting(Incident::consequences)
                .singleElement()
                .asString()
                .startsWith("GET /b is slower still: 20 ms → 4");
    }

    @Example
    void aConsumerIsSilentOnlyWhileItsProducerGoesOn() throws Exception {
        Call consumer = server("mail", 5).with(span -> span.setKind(SpanKind.SPAN_KIND_CONSUMER));
        SpanSource source = new SpanSource();
        for (int minute = 0; minute < 20; minute++) {
            Call[] taken = minute < 15 ? new Call[] {consumer} : new Call[0];
            Call send =
                    client("web", 1, taken).with(span -> span.setKind(SpanKind.SPAN_KIND_PRODUCER));
            source.add(
                    1200 + 60 * minute,
                    30,
                    minute >= 8 && minute < 11 ? server("web", 5) : server("web", 5, send));
        }
        assertThat(inTwentyMinutes(source))
                .singleElement()
                .extracting(incident -> incident.description().text())
                .asString()
                .matches("mail has taken no messages in .*: web sent 150 messages.*");
    }

    @Example
    void theSilenceOfAllServicesIsOneIncidentWithinAMinute() throws Exception {
        SpanSource source = new SpanSource();
        for (long second = SpanSource.PRESENT - 1260;
                second < SpanSource.PRESENT - 60;
                second += 60) {
            source.add(second, 60, server("web", 5, client("web", 1, server("cart", 5))))
                    .add(second, 60, server("admin", 5));
        }
        assertThat(find(source, "", SpanSource.PRESENT - 900, SpanSource.PRESENT))
                .singleElement()
                .extracting(incident -> incident.description().title())
                .isEqualTo("Every service has sent nothing since 03:45:40 UTC");
    }

    @Example
    void theSilenceOfTheBusiestServiceIsNotThatOfAll() throws Exception {
        SpanSource source = new SpanSource();
        for (int minute = 0; minute < 20; minute++) {
            source.add(1200 + 60 * minute, minute < 12 ? 100 : 0, server("web", 5))
                    .add(1200 + 60 * minute, 5, server("admin", 5));
        }
        assertThat(inTwentyMinutes(source)).extracting(Incident::service).containsExactly("web");
    }

    @Example
    void aHandledErrorIsNoIncidentWhileItsTracesAreSplit() throws Exception {
        SpanSource source = new SpanSource();
        Call pay = server("pay", 5).failing("bank is busy");
        for (int minute = 0; minute < 20; minute++) {
            source.add(
                            1200 + 60 * minute,
                            20,
                            server("web", 5, client("web", 1, pay).failing("500")).ok())
                    .add(
                            1200 + 60 * minute,
                            80,
                            server("web", 5, client("web", 1, server("pay", 5))).ok());
        }
        source.inBlocks(one -> {
            Span span = one.getScopeSpans(0).getSpans(0);
            boolean isLate = TimeUnit.NANOSECONDS.toSeconds(span.getStartTimeUnixNano()) > 2000;
            return isLate
                            && one.getResource()
                                    .getAttributes(0)
                                    .getValue()
                                    .getStringValue()
                                    .equals("pay")
                    ? 1
                    : 0;
        });
        assertThat(inTwentyMinutes(source)).isEmpty();
    }

    @Example
    void aCallerThatPassesAnErrorOnIsNoConsequenceWhileTracesAreSplit() throws Exception {
        Call insert = client("orders", 2).with("db.system", "postgresql");
        for (int end : new int[] {15, 20}) {
            SpanSource source = new SpanSource();
            for (int minute = 0; minute < 20; minute++) {
                boolean isDown = minute >= 10 && minute < end;
                String passedOn = isDown ? "500" : "";
                Call orders =
                        server("orders", 5, insert.failing(isDown ? "connection refused" : ""))
                                .failing(passedOn);
                Call call = client("web", 1, orders).with("server.address", "orders");
                source.add(
                        1200 + 60 * minute,
                        30,
                        server("web", 5, call.failing(passedOn)).failing(passedOn));
            }
            // One real error in the same operation must not confirm all the apparent ones.
            source.add(1900, 1, server("web", 5, client("web", 1).failing("reset")).failing("500"));
            List<Incident> whole = inTwentyMinutes(source);
            List<Incident> split = inTwentyMinutes(withLateSpans(source, "orders"));

            assertThat(whole)
                    .singleElement()
                    .extracting(Incident::consequences)
                    .isEqualTo(List.of());
            assertThat(split).isEqualTo(whole);
        }
    }

    @Example
    void aCallerWithAnErrorOfItsOwnIsAConsequenceWhileTracesAreSplit() throws Exception {
        SpanSource source = new SpanSource();
        for (int minute = 0; minute < 20; minute++) {
            boolean isDown = minute >= 10 && minute < 15;
            Call orders = server("orders", 5).failing(isDown ? "locked" : "");
            Call call = client("web", 1, orders).with("server.address", "orders");
            String passedOn = isDown ? "500" : "";
            source.add(
                            1200 + 60 * minute,
                            30,
                            server("web", 5, call.failing(passedOn)).failing(passedOn))
                    .add(
                            1200 + 60 * minute,
                            15,
                            server("web", 5).named("GET /").failing(isDown ? "no threads" : ""));
        }
        List<Incident> whole = inTwentyMinutes(source);

        assertThat(whole)
                .flatExtracting(Incident::consequences)
                .containsExactly("web fails: 0% → 100% of GET / in web");
        assertThat(inTwentyMinutes(withLateSpans(source, "orders"))).isEqualTo(whole);
    }

    @Example
    void errorsThatAreOnlyPassedOnAreNoOngoingIncident() throws Exception {
        SpanSource source = new SpanSource();
        for (int minute = 0; minute < 20; minute++) {
            String passedOn = minute >= 10 ? "500" : "";
            Call orders = server("orders", 5).failing(minute >= 10 ? "locked" : "");
            Call call = client("web", 1, orders).with("server.address", "gateway");
            source.add(
                    1200 + 60 * minute,
                    30,
                    server("web", 5, call.failing(passedOn)).failing(passedOn));
        }
        source.add(1900, 1, server("web", 5, client("web", 1).failing("reset")).failing("500"));
        // No fragment shows that web calls orders, so their errors seem unrelated.
        source.inBlocks(one -> serviceOf(one).equals("orders") ? 1 : 0);

        assertThat(inTwentyMinutes(source)).extracting(Incident::service).containsExactly("orders");
    }

    private static String serviceOf(ResourceSpans spans) {
        return spans.getResource().getAttributes(0).getValue().getStringValue();
    }

    /** Moves the spans of a service to a second block, in a third of the traces. */
    private static SpanSource withLateSpans(SpanSource source, String service) {
        return source.inBlocks(one -> {
            Span span = one.getScopeSpans(0).getSpans(0);
            long second = TimeUnit.NANOSECONDS.toSeconds(span.getStartTimeUnixNano());
            return serviceOf(one).equals(service) && second % 3 == 0 ? 1 : 0;
        });
    }

    @Example
    void aQueryForErrorsInventsNoIncident() throws Exception {
        SpanSource source = new SpanSource();
        for (int minute = 0; minute < 20; minute++) {
            source.add(1200 + 60 * minute, 50, server("web", 5))
                    .add(1200 + 60 * minute, 1, server("web", 5).failing("flaky"));
        }
        assertThat(find(source, "{ status = error }", 1200, 2399)).isEmpty();
    }

    @Example
    void aQueryForAServiceThatIsDownHasItsIncident() throws Exception {
        SpanSource source = new SpanSource();
        for (int minute = 0; minute < 20; minute++) {
            Call call =
                    minute < 12
                            ? client("web", 1, server("cart", 5))
                            : client("web", 1).failing("connection refused");
            source.add(
                    1200 + 60 * minute,
                    30,
                    server("web", 5, call.with("server.address", "cart"))
                            .failing(minute < 12 ? "" : "500"));
        }
        assertThat(find(source, "{ resource.service.name = `cart` }", 1200, 2399))
                .extracting(incident -> incident.description().title())
                .containsExactly("cart refuses connections");
    }

    @Example
    void aLongRangeSeesThatAnOutageHasEnded() throws Exception {
        SpanSource source = new SpanSource();
        for (int ago = 60; ago > 0; ago--) {
            source.add(
                    SpanSource.PRESENT - 60L * ago,
                    30,
                    server("web", 5).failing(ago > 2 && ago < 9 ? "locked" : ""));
        }
        assertThat(find(source, "", 0, SpanSource.PRESENT))
                .extracting(incident -> incident.time().ongoing())
                .containsExactly(false);
    }

    @Example
    void aShopThatClosesEveryEveningIsNoIncident() throws Exception {
        SpanSource source = new SpanSource();
        for (long evening : List.of(4000L, 4000L + 24 * HOUR)) {
            for (long second = evening - HOUR; second < evening; second += 60) {
                source.add(second, 20, server("web", 5));
            }
        }
        assertThat(find(source, "", 3000, 5000))
                .extracting(Incident::kind)
                .containsExactly(IncidentKind.FEWER_CALLS);
        assertThat(find(source, "", 3000 + 24 * HOUR, 5000 + 24 * HOUR)).isEmpty();
    }

    private static List<Incident> find(SpanSource source, String query, long start, long end)
            throws Exception {
        return source.ask(traces ->
                        IncidentFinder.find(
                                traces, DiagnosisFilter.of(query, start, end), Set.of()))
                .incidents();
    }

    @Example
    void refusalsHideNoFailureAndARecoveryIsNoIncident() throws Exception {
        Call mail = server("mail", 1).named("send");
        SpanSource source = new SpanSource();
        for (long second = 1000; second < 1000 + 40 * 60; second += 60) {
            boolean isDown = second >= 1000 + 7 * 60 && second < 1000 + 25 * 60;
            source.add(second, isDown ? 4 : 40, server("web", 5, mail))
                    .add(second, isDown ? 10 : 0, server("web", 5).failing("disk full"))
                    .add(second, isDown ? 26 : 0, server("web", 5).with("http.status_code", "429"));
        }

        IncidentReport report =
                source.ask(traces ->
                        IncidentFinder.find(
                                traces,
                                DiagnosisFilter.of("", 1000 + 4 * 60, 999 + 40 * 60),
                                Set.of(IncidentFinder.Detail.CHANGES)));
        IncidentReport.Comparison times = report.incidents().getFirst().compared();
        assertThat(report.changes())
                .usingRecursiveComparison()
                .isEqualTo(
                        source.ask(traces ->
                                ChangeAnalyzer.between(
                                                traces,
                                                DiagnosisFilter.of("", times.start(), times.end()),
                                                DiagnosisFilter.of(
                                                        "",
                                                        times.baselineStart(),
                                                        times.baselineEnd()))
                                        .report(false, true)));

        assertThat(report.incidents())
                .singleElement()
                .satisfies(one -> {
                    assertThat(one.description().harm()).startsWith("180 requests failed");
                    assertThat(one.cause().message()).isEqualTo("disk full");
                    assertThat(one.time().ongoing()).isFalse();
                });
    }

    @Example
    void aDelayCountsOnlyTheRequestsOfTheQuery() throws Exception {

        assertRequestsOfShop(30, 120);
        assertRequestsOfShop(200, 200);
    }

    private static void assertRequestsOfShop(int shops, int others) throws Exception {
        SpanSource source = new SpanSource();
        for (int step = 0; step < 16; step++) {
            Call stock = server("stock", step >= 8 && step < 13 ? 200 : 5);
            source.add(1200 + 60 * step, shops, server("shop", 5, stock))
                    .add(1200 + 60 * step, others, server("app", 5, stock));
        }
        DiagnosisFilter shop =
                DiagnosisFilter.of("{ resource.service.name = `shop` }", 1200, 1199 + 16 * 60);

        IncidentReport report =
                source.inBlocks(_ -> 0).ask(traces -> IncidentFinder.find(traces, shop, Set.of()));

        assertThat(report.incidents())
                .singleElement()
                .satisfies(one ->
                        assertThat(one.impact().requests())
                                .isCloseTo(5L * shops, within(3L * shops / 2)));
    }

    @Example
    void theErrorsOfAQueryAreCounted() throws Exception {
        SpanSource source = new SpanSource();
        for (int step = 0; step < 16; step++) {
            int failed = step >= 8 && step < 13 ? 247 : 0;
            source.add(1200 + 60 * step, 500 - failed, server("shop", 5))
                    .add(1200 + 60 * step, failed, server("shop", 5).failing("sold out"));
        }
        DiagnosisFilter shop =
                DiagnosisFilter.of("{ resource.service.name = `shop` }", 1200, 1199 + 16 * 60);

        IncidentReport report =
                source.inBlocks(_ -> 0).ask(traces -> IncidentFinder.find(traces, shop, Set.of()));

        assertThat(report.incidents())
                .singleElement()
                .satisfies(one -> {
                    assertThat(one.impact().estimated()).isFalse();
                    assertThat(one.impact().requests()).isEqualTo(5 * 247);
                });
    }

    @Example
    void anIncidentHidesNoneInTheNextStep() throws Exception {
        SpanSource source = new SpanSource();
        for (int step = 0; step < 20; step++) {
            source.add(1200 + 60 * step, 40, server("web", 5).failing(step == 18 ? "locked" : ""))
                    .add(1200 + 60 * step, 30, server("pdf", 5).failing(step == 19 ? "full" : ""));
        }

        assertThat(inTwentyMinutes(source))
                .extracting(Incident::service)
                .containsExactly("pdf", "web");
    }

    @Example
    void aDelayHitsOnlyTheRequestsThatItSlows() throws Exception {
        SpanSource source = new SpanSource();
        for (int step = 0; step < 20; step++) {
            Call routing = server("routing", step >= 15 ? 400 : 50);

            Call cached = server("routing", step % 2 == 0 ? 1 : 2);
            source.add(1200 + 60 * step, 20, server("web", 5, client("web", 1, routing)))
                    .add(
                            1200 + 60 * step,
                            2,
                            server("web", step % 2 == 0 ? 1 : 200, client("web", 30, cached)))
                    .add(1200 + 60 * step, 50, server("web", 5).named("other"));
        }

        assertThat(inTwentyMinutes(source))
                .singleElement()
                .extracting(incident -> incident.impact().requests())
                .isEqualTo(5 * 20L);
    }

    @Example
    void oneFailureIsAnIncidentIfItCostMinutesOfWork() throws Exception {
        Call copy = client("loader", 5).with("db.system", "mysql").failing("volume is full");
        SpanSource source = new SpanSource();
        for (int step = 0; step < 20; step++) {
            source.add(1200 + 60 * step, 5, server("web", 5));
        }
        source.add(1500, 1, server("web", 5).named("rare").failing("busy"))
                .add(100, 1, server("loader", 2_200_000, copy).failing("gave up"));
        assertThat(inTwentyMinutes(source))
                .singleElement()
                .satisfies(one -> {
                    assertThat(one.kind()).isEqualTo(IncidentKind.FAILING);
                    assertThat(one.cause().message()).isEqualTo("volume is full");
                    assertThat(one.impact().requests()).isEqualTo(1);
                });
    }

    @Example
    void anIncidentHasItsFirstAndLastError() throws Exception {
        SpanSource source = new SpanSource();
        for (int step = 0; step < 20; step++) {
            int errors = step == 9 || step == 13 ? 1 : step > 9 && step < 13 ? 40 : 0;
            source.add(1200 + 60 * step, 200 - errors, server("web", 5))
                    .add(1200 + 60 * step, errors, server("web", 5).failing("locked"));
        }
        Incident incident = inTwentyMinutes(source).getFirst();
        assertThat(incident.impact().requests()).isEqualTo(122);
        assertThat(incident.time().startUnixMs() / 1000).isEqualTo(1200 + 60 * 9);
        assertThat(incident.time().endUnixMs()).isGreaterThan(1000 * (1200 + 60 * 13));
    }

    @Example
    void aCalleeThatHangsIsNamedAlthoughItsSpansAreMissing() throws Exception {
        Call unlock = client("rentals", 1, server("fleet", 5).named("Unlock"));
        SpanSource source = new SpanSource();
        for (int minute = 0; minute < 20; minute++) {
            source.add(
                            1200 + 60 * minute,
                            30,
                            minute < 15 ? server("rentals", 5, unlock) : server("rentals", 20_000))
                    .add(1200 + 60 * minute, 30, server("fleet", 5).named("Locate"));
        }
        assertThat(inTwentyMinutes(source))
                .extracting(incident -> incident.description().title())
                .containsExactly("rentals probably waits for fleet Unlock");
    }

    @Example
    void requestsThatHandledTheErrorAreNotSaidToHaveFailed() throws Exception {
        SpanSource source = new SpanSource();
        for (int minute = 0; minute < 20; minute++) {
            String passedOn = minute >= 15 ? "500" : "";
            Call pay = server("pay", 5).failing(minute >= 15 ? "locked" : "");
            Call web = server("web", 5, client("web", 1, pay).failing(passedOn));
            source.add(1200 + 60 * minute, 12, web.failing(passedOn))
                    .add(1200 + 60 * minute, 8, web.ok());
        }
        Incident incident = Iterables.getOnlyElement(inTwentyMinutes(source));
        assertThat(incident.description().harm()).startsWith("60 requests failed");
        assertThat(incident.impact().requests()).isEqualTo(60);
        assertThat(incident.impact().inside()).isBetween(0.59, 0.61);
    }

    @Example
    void anIncidentCountsAndFindsOnlyTheTracesOfItsEnvironment() throws Exception {
        SpanSource source = new SpanSource();
        for (int minute = 0; minute < 20; minute++) {
            Call web = server("web", 5);
            source.add(
                            1200 + 60 * minute,
                            12,
                            web.failing(minute >= 15 ? "locked" : "").inEnvironment("staging"))
                    .add(1200 + 60 * minute, 40, web.inEnvironment("production"))
                    .add(1200 + 60 * minute, 1, web.failing("locked").inEnvironment("production"));
        }
        Incident incident = Iterables.getOnlyElement(inTwentyMinutes(source));
        assertThat(incident.environment()).isEqualTo("staging");
        assertThat(incident.description().text())
                .startsWith("[staging] web fails with “locked”: 60 requests failed");
        DiagnosisFilter affected = DiagnosisFilter.of(incident.affectedQuery(), 2100, 2399);
        assertThat(source.<List<?>>ask(session -> session.search(affected, 99))).hasSize(60);
    }

    @Example
    void anIncidentNamesAllItsGroupsAndItsQueryFindsAllItsRequests() throws Exception {
        SpanSource source = new SpanSource();
        for (int minute = 0; minute < 20; minute++) {
            Call web = server("web", 5);
            source.add(1200 + 60 * minute, 12, web.failing(minute >= 15 ? "locked" : ""))
                    .add(1200 + 60 * minute, 8, web.failing(minute >= 15 ? "disk full" : ""));
        }
        Incident incident = Iterables.getOnlyElement(inTwentyMinutes(source));
        assertThat(incident.impact().requests()).isEqualTo(100);
        DiagnosisFilter affected = DiagnosisFilter.of(incident.affectedQuery(), 1200, 2399);
        assertThat(source.<List<?>>ask(session -> session.search(affected, 999))).hasSize(100);
        assertThat(incident.cause().groups()).hasSize(2).startsWith(incident.cause().group());
    }

    @Example
    void theIdOfALongIncidentLeadsToItsChartUpToThePresent() throws Exception {
        long start = SpanSource.PRESENT - 10 * HOUR + 210;
        SpanSource source = new SpanSource().inBlocks(_ -> 0);
        for (long second = start - HOUR; second < SpanSource.PRESENT; second += 60) {
            boolean isBroken = second >= start && second < SpanSource.PRESENT - HOUR;
            source.add(second, 2, server("web", 5))
                    .add(second, 1, server("web", 5).failing(isBroken ? "locked" : ""));
        }
        IncidentId id =
                IncidentId.parse(find(source, "", start, start + 1800).getFirst().id())
                        .orElseThrow();
        Incident incident =
                source.ask(session ->
                                IncidentFinder.withId(
                                        session, "", id, Set.of(IncidentFinder.Detail.CHART)))
                        .incidents()
                        .getFirst();
        assertThat(incident.time().ongoing()).isFalse();
        assertThat(incident.time().startUnixMs() / 1000).isEqualTo(start);
        IncidentReport.Chart chart = incident.chart();
        assertThat(chart.values()).containsSubsequence(0.0, 0.3333, 0.0);
        assertThat(chart.startUnixMs() / 1000 + chart.values().size() * chart.stepMs() / 1000)
                .isGreaterThan(SpanSource.PRESENT - 20);
    }

    @Example
    void aShortRangeWithManyIncidentsInManyBlocksRunsAtMost500Jobs() throws Exception {
        SpanSource source = new SpanSource().within(TestBudgets.of(2000, 10_000, 2_000));
        for (int minute = 0; minute < 45; minute++) {
            for (int service = 0; service < 12; service++) {
                boolean isBroken = minute >= 8 + service && minute < 28 + service;
                source.add(
                        1200 + 60 * minute,
                        6,
                        server("app" + service, 5).failing(isBroken ? "locked" : ""));
            }
        }
        source.inBlocks(one ->
                TimeUnit.NANOSECONDS.toMinutes(
                        one.getScopeSpans(0).getSpans(0).getStartTimeUnixNano()));
        source.ask(session -> {
            IncidentReport report =
                    IncidentFinder.find(
                            session,
                            DiagnosisFilter.of("", 1200, 3899),
                            EnumSet.allOf(IncidentFinder.Detail.class));
            assertThat(report.incidents()).hasSizeGreaterThan(8);
            assertThat(session.queries().jobs()).isLessThanOrEqualTo(500);
            return report;
        });
    }

    private static List<Incident> inTwentyMinutes(SpanSource source) throws Exception {
        return find(source, "", 1200, 2399);
    }

    private static SpanSource traffic(Random random, List<Fault> faults) {
        SpanSource source = new SpanSource();
        for (long second = START; second < END + HOUR / 6; second += 60) {
            long minute = second;
            Predicate<Planted> isOn =
                    planted -> faults.stream().anyMatch(fault -> fault.is(planted, minute));
            boolean isReleased =
                    faults.stream()
                            .anyMatch(fault ->
                                    fault.planted == Planted.ERRORS && minute >= fault.from);
            double warmUp = 1 + 20 * Math.exp((double) (START - second) / 100);
            // A stall holds up one request in all services.
            int stalled = random.nextInt(60);
            for (int i = 0; i < 12; i++) {
                double stall = i == stalled ? 700 : 0;
                DoubleSupplier millis =
                        () ->
                                stall
                                        + 8
                                                * warmUp
                                                * Math.exp(0.6 * random.nextGaussian())
                                                * (random.nextInt(50) == 0 ? 30 : 1);
                Call[] queries = new Call[isOn.test(Planted.QUERIES) ? 30 : 1];
                Arrays.fill(queries, client("price", 4).named("SELECT").with("db.system", "mysql"));
                String error =
                        isOn.test(Planted.ERRORS) && random.nextInt(10) < 6
                                ? "sold out"
                                : random.nextInt(100) == 0 ? "busy" : "";
                String passedOn = error.isEmpty() ? "" : "500";
                Call stock =
                        server("stock", millis.getAsDouble())
                                .failing(error)
                                .inVersion(isReleased ? "2" : "1");
                Call cart =
                        server(
                                "cart",
                                millis.getAsDouble() + (isOn.test(Planted.SLOWER) ? 300 : 0));
                source.add(
                        second + 5L * i,
                        1,
                        server(
                                        "web",
                                        millis.getAsDouble(),
                                        client("web", 1, cart),
                                        client("web", 1, server("price", 2, queries)),
                                        client("web", 1, stock).failing(passedOn))
                                .failing(passedOn));
            }
            source.add(
                    second,
                    isOn.test(Planted.SILENCE) ? 0 : 8 + random.nextInt(8),
                    server("audit", 5));
            Call order =
                    server(
                            "orders",
                            5,
                            RealTraffic.checkout("orders"),
                            RealTraffic.query("orders"));
            source.add(second, 6, RealTraffic.probe("audit"))
                    .add(second, 6, RealTraffic.probe("stock"))
                    .add(second, 2, server("search", 5).sampled())
                    .add(second, 2, RealTraffic.ingress(RealTraffic.linkerd("nginx", order)));
        }
        return source;
    }
}
