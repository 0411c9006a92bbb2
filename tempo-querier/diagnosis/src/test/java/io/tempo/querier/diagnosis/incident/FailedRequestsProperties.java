package io.tempo.querier.diagnosis.incident;

import static io.tempo.querier.diagnosis.SpanSource.Call.client;
import static io.tempo.querier.diagnosis.SpanSource.Call.server;
import static io.tempo.querier.diagnosis.incident.FailingTraffic.request;
import static io.tempo.querier.diagnosis.incident.FailingTraffic.timeout;
import static io.tempo.querier.diagnosis.incident.FailingTraffic.unanswered;
import static io.tempo.querier.diagnosis.incident.FailingTraffic.word;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.tempo.core.testing.FullSuite;
import io.tempo.querier.diagnosis.SpanSource.Call;
import io.tempo.querier.diagnosis.errors.ErrorReport;
import io.tempo.querier.diagnosis.incident.FailingTraffic.Planted;
import io.tempo.querier.diagnosis.incident.IncidentReport.Incident;

import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.function.IntFunction;

/**
 * Each fault is one incident, which counts the requests that the fault has failed and no others.
 */
class FailedRequestsProperties {

    private static final int SECONDS = 1500;
    private static final int HOUR = 3600;

    private final Random random = new Random(1);
    private final FailingTraffic traffic = new FailingTraffic(random);

    @Property(tries = 12, shrinking = ShrinkingMode.OFF)
    @FullSuite
    void anIncidentHasTheTrueNumberOfFailedRequests(@ForAll long seed) throws Exception {
        Random generator = new Random(seed);
        int from = 700 + generator.nextInt(60);
        int to = from + 500 + generator.nextInt(60);
        List<IntFunction<Call>> kinds =
                List.of(
                        _ -> request("disk is full"),
                        messages(generator, 5 + generator.nextInt(200)),
                        timeouts(generator, generator.nextBoolean() ? 0.01 : 0.4));
        int kind = generator.nextInt(kinds.size());
        List<Planted> faults = new ArrayList<>();
        faults.add(new Planted(from, to, 0.3 + 0.2 * generator.nextDouble(), kinds.get(kind)));
        if (generator.nextBoolean()) {
            // It begins and ends too far from the first fault to be taken for the same.
            int start = from + 230 + generator.nextInt(30);
            int end = generator.nextBoolean() ? start + 100 : SECONDS;
            faults.add(new Planted(start, end, 0.4, _ -> request("table is locked")));
        }
        List<Planted> all = new ArrayList<>(faults);
        if (generator.nextBoolean()) {
            all.add(new Planted(0, SECONDS, 0.02, _ -> request("deadlock detected")));
            all.add(new Planted(0, SECONDS, 0.02, _ -> request(rendering("font is missing"))));
        }
        FailingTraffic generated =
                new FailingTraffic(generator)
                        .add(SECONDS, 4, all.toArray(Planted[]::new))
                        .withLateCallees(generator.nextInt(3) / 2.0);

        assertCounts(generated.incidents(""), faults.toArray(Planted[]::new));
    }

    @Example
    void timeoutsCountWithAndWithoutTheSpanOfTheirCallee() throws Exception {
        for (double lost : List.of(0.01, 0.3)) {
            Planted hang = new Planted(720, 1020, 0.5, timeouts(random, lost));
            Planted usual = new Planted(0, SECONDS, 0.02, _ -> unanswered("connection reset"));
            FailingTraffic split =
                    new FailingTraffic(random).add(SECONDS, 2, hang, usual).withLateCallees(1);

            assertCounts(split.incidents(""), hang);
            assertThat(split.critical())
                    .extracting(one -> one.culprit().service())
                    .containsExactly("cart");
        }
    }

    @Example
    void aFaultWithManyMessagesIsOneIncident() throws Exception {
        Planted prices = new Planted(720, 1020, 0.56, messages(random, 144));

        assertCounts(traffic.add(1200, 8, prices).incidents(""), prices);
    }

    @Example
    void overlappingFaultsWithManyMessagesStayApartInOneOperation() throws Exception {
        Planted prices = new Planted(700, 1100, 0.3, messages(random, 20));
        Planted users = new Planted(950, 1400, 0.3, lockedUsers("serve", 20));

        assertCounts(traffic.add(SECONDS, 4, prices, users).incidents(""), prices, users);
        assertThat(traffic.critical()).hasSize(2);
    }

    @Example
    void aShortFaultWithManyMessagesStaysApartFromOneInAnotherOperation() throws Exception {
        Planted prices = new Planted(700, 1100, 0.3, messages(random, 144));
        Planted users = new Planted(850, 950, 0.3, lockedUsers("login", 144));
        Planted logins = new Planted(0, SECONDS, 0.2, _ -> in("login", ""));

        assertCounts(traffic.add(SECONDS, 4, prices, users, logins).incidents(""), prices, users);
    }

    @Example
    void manyUsualMessagesOfAnotherOperationAreNotCounted() throws Exception {
        Planted prices = new Planted(700, 1100, 0.3, messages(random, 144));
        Planted usual = new Planted(0, SECONDS, 0.03, lockedUsers("login", 144));
        Planted logins = new Planted(0, SECONDS, 0.2, _ -> in("login", ""));

        assertCounts(traffic.add(SECONDS, 4, prices, usual, logins).incidents(""), prices);
    }

    @Example
    void manyUsualMessagesOfTheSameOperationMakeTheCountAnEstimate() throws Exception {
        Planted prices = new Planted(700, 1100, 0.3, messages(random, 144));
        Planted usual = new Planted(0, SECONDS, 0.03, lockedUsers("serve", 144));

        List<Incident> found = traffic.add(SECONDS, 4, prices, usual).incidents("");

        assertThat(found).hasSize(1).allMatch(one -> one.impact().estimated());
        assertThat(found.getFirst().impact().requests())
                .isBetween(prices.failed(), prices.failed() + usual.failed() / 3);
    }

    @Example
    void manyUsualMessagesDoNotMergeTheFaultsOfTwoOperations() throws Exception {
        Planted prices = new Planted(700, 1100, 0.3, messages(random, 30));
        Planted users = new Planted(900, 1400, 0.3, lockedUsers("login", 30));
        Planted usual = new Planted(0, SECONDS, 0.02, lockedUsers("serve", 100));
        Planted logins = new Planted(0, SECONDS, 0.2, _ -> in("login", ""));

        assertThat(traffic.add(SECONDS, 3, prices, users, usual, logins).critical()).hasSize(2);
    }

    @Example
    void aRouteWithIntermittentTrafficIsNotASecondFault() throws Exception {
        IntFunction<String> route =
                second -> second % 450 < 120 && random.nextBoolean() ? "batch" : "list";
        Planted users =
                new Planted(
                        700,
                        1200,
                        0.4,
                        second -> lockedUsers(route.apply(second), 40).apply(second));
        Planted healthy = new Planted(0, SECONDS, 1, second -> in(route.apply(second), ""));

        assertCounts(traffic.add(SECONDS, 3, users, healthy).incidents(""), users);
    }

    @Example
    void aFaultWhoseMessagesComeInBurstsIsOneIncident() throws Exception {
        int[] products = random.ints(SECONDS, 0, 30).toArray();
        Planted retried =
                new Planted(
                        700,
                        1200,
                        0.4,
                        second -> request("no price for " + word(products[second / 4])));

        assertCounts(traffic.add(SECONDS, 3, retried).incidents(""), retried);
    }

    @Example
    void aFaultWhoseMessagesChangeGraduallyIsOneIncident() throws Exception {
        Planted prices =
                new Planted(
                        700,
                        1200,
                        0.4,
                        second ->
                                request(
                                        "no price for "
                                                + word(random.nextInt(3 + (second - 700) / 10))));

        assertCounts(traffic.add(SECONDS, 3, prices).incidents(""), prices);
    }

    @Example
    void aFaultCountsBothItsFrequentAndItsRareMessages() throws Exception {
        IntFunction<Call> zipf =
                _ -> request("no price for " + word((int) Math.pow(301, random.nextDouble()) - 1));
        Planted prices = new Planted(700, 1200, 0.4, zipf);

        assertCounts(traffic.add(SECONDS, 3, prices).incidents(""), prices);
    }

    @Example
    void aRareEarlierMessageOfTheSameOperationMakesTheCountAnEstimate() throws Exception {
        Planted prices = new Planted(700, 1200, 0.4, messages(random, 40));
        Planted usual = new Planted(0, SECONDS, 0.002, lockedUsers("serve", 100));

        assertThat(traffic.add(SECONDS, 3, prices, usual).incidents(""))
                .hasSize(1)
                .allMatch(one -> one.impact().estimated());
    }

    @Example
    void aFaultInManyOperationsIsOneIncident() throws Exception {
        IntFunction<Call> broken =
                _ -> {
                    Call rule = server("cart", 1).named("rule " + word(random.nextInt(80)));
                    return request(server("cart", 5, rule.failing("no rule")).failing("500"));
                };
        Planted rules = new Planted(720, 1020, 0.56, broken);

        assertCounts(traffic.add(1200, 4, rules).incidents(""), rules);
    }

    @Example
    void aFaultWithManyMessagesCountsInRoutesWhereItDoesNotStandOut() throws Exception {
        IntFunction<String> price = _ -> "no price for " + word(random.nextInt(150));
        Planted load = new Planted(720, 1020, 0.6, second -> in("load", price.apply(second)));
        Planted save = new Planted(750, 990, 0.15, second -> in("save", price.apply(second)));
        // These errors hide the fault in one route, and in the whole service.
        Planted usual = new Planted(0, 1200, 0.3, _ -> in("save", "deadlock detected"));
        Planted other = new Planted(800, 805, 1, second -> in("list", "no " + word(second)));
        traffic.add(1200, 0.5, load, new Planted(0, 1200, 1, _ -> in("load", "")))
                .add(1200, 2, save, usual, new Planted(0, 1200, 1, _ -> in("save", "")))
                .add(1200, 0.6, other, new Planted(0, 1200, 1, _ -> in("list", "")));

        assertThat(traffic.incidents(""))
                .extracting(incident -> incident.impact().requests())
                .containsExactly(load.failed() + save.failed());
    }

    @Example
    void aFaultWhoseMessageKeepsChangingIsOneIncident() throws Exception {
        Planted batches =
                new Planted(720, 1320, 0.5, second -> request("no batch " + word(second / 50)));

        assertCounts(traffic.add(SECONDS, 2, batches).incidents(""), batches);
    }

    @Example
    void aFailingJobDoesNotCountTheErrorsOfAnotherRoute() throws Exception {
        Call job = server("cart", 5).named("expire");
        Planted broken = new Planted(700, SECONDS, 1, _ -> job.failing("no such column"));
        Planted jobs = new Planted(0, 700, 1, _ -> job);
        Planted rare = new Planted(0, SECONDS, 0.005, _ -> request("name is undefined"));
        Planted once = new Planted(0, 10, 1, _ -> job.failing("not ready"));

        assertCounts(
                traffic.add(SECONDS, 0.1, broken, once, jobs).add(SECONDS, 2, rare).incidents(""),
                broken);
    }

    @Example
    void aConstantErrorThatClustersByChanceIsNeitherCountedNorBlamed() throws Exception {
        // With these seeds, it is unusually frequent around the time of another error.
        for (long seed : List.of(119L, 172L, 187L, 198L)) {
            Random generator = new Random(7919 * seed);
            generator.nextInt();
            List<Planted> all = new ArrayList<>();
            for (int faults = 1 + generator.nextInt(3); all.size() < faults; ) {
                int from = 300 + generator.nextInt(1200);
                Call cart = server("cart", generator.nextInt(3) == 0 ? 900 : 5);
                Call failed = request(cart.failing("fault " + word(all.size())));
                int seconds =
                        generator.nextBoolean()
                                ? 30 + generator.nextInt(100)
                                : 200 + generator.nextInt(1500);
                double share =
                        generator.nextBoolean()
                                ? generator.nextDouble(0.03, 0.08)
                                : generator.nextDouble(0.08, 0.3);
                all.add(new Planted(from, from + seconds, share, _ -> failed));
            }
            List<Planted> faults = List.copyOf(all);
            all.add(new Planted(0, 1800, 0.03, _ -> request("deadlock detected")));
            List<Incident> found =
                    new FailingTraffic(generator)
                            .add(1800, 1, all.toArray(Planted[]::new))
                            .incidents("");
            assertThat(found)
                    .isNotEmpty()
                    .allMatch(one -> one.cause().message().startsWith("fault"));
            assertThat(found.stream().mapToLong(one -> one.impact().requests()).sum())
                    .isLessThanOrEqualTo(faults.stream().mapToLong(Planted::failed).sum());
        }
    }

    @Example
    void aRareNewErrorIsNotCountedInAnOutage() throws Exception {
        Planted outage = new Planted(720, 1020, 0.5, _ -> request("disk is full"));
        Planted rare = new Planted(800, 802, 0.5, _ -> request("name is undefined"));

        assertCounts(traffic.add(1200, 2, outage, rare).incidents(""), outage);
        assertThat(rare.failed()).isPositive();
    }

    @Example
    void aDatabaseThatIsDownCountsTheCallsThatItBrokeOff() throws Exception {
        Planted stops = new Planted(720, 721, 1, _ -> query("shop", "terminating connection"));
        Planted down = new Planted(721, 1020, 0.9, _ -> query("shop", "connection refused"));
        Planted usual = new Planted(0, 1200, 0.05, _ -> query("shop", "deadlock detected"));
        Planted elsewhere = new Planted(900, 901, 1, _ -> query("audit", "table is locked"));

        assertThat(traffic.add(1200, 2, stops, elsewhere, down, usual).incidents(""))
                .extracting(incident -> incident.impact().requests())
                .containsExactly(stops.failed() + down.failed());
    }

    @Example
    void aDatabaseThatRespondsDoesNotCountItsOtherErrors() throws Exception {
        Planted rare = new Planted(800, 801, 1, _ -> query("shop", "duplicate key"));
        Planted broken = new Planted(720, 1020, 0.9, _ -> query("shop", "no such column"));

        assertCounts(traffic.add(1200, 2, rare, broken).incidents(""), broken);
    }

    @Example
    void twoFaultsOfOneOperationStayApartAndCritical() throws Exception {
        // The second lies within the first, overlaps it, or follows it.
        for (int[] time : new int[][] {{850, 950}, {950, 1400}, {1100, 1400}}) {
            Planted full = new Planted(700, 1100, 0.3, _ -> request("disk is full"));
            Planted locked = new Planted(time[0], time[1], 0.3, _ -> request("table is locked"));
            FailingTraffic both = new FailingTraffic(random).add(SECONDS, 2, full, locked);

            assertCounts(both.incidents(""), full, locked);
            assertThat(both.critical()).hasSize(2);
        }
    }

    @Example
    void aFaultWithManyMessagesStaysApartFromOneAroundIt() throws Exception {
        Planted full = new Planted(600, 1400, 0.3, _ -> request("disk is full"));
        Planted prices = new Planted(900, 1100, 0.5, messages(random, 50));

        assertCounts(traffic.add(SECONDS, 4, full, prices).incidents(""), full, prices);
    }

    @Example
    void twoFaultsThatAreSevereOnlyTogetherStillAlert() throws Exception {
        Planted full = new Planted(700, 750, 1, _ -> request("disk is full"));
        Planted locked = new Planted(750, 800, 1, _ -> request("table is locked"));
        Planted busy = new Planted(800, 850, 1, _ -> request("pool is empty"));
        traffic.add(SECONDS, 2, full, locked, busy);

        assertThat(traffic.incidents(""))
                .allMatch(incident -> incident.severity() == Severity.CRITICAL)
                .extracting(incident -> incident.impact().requests())
                .satisfies(counts ->
                        assertThat(counts.stream().mapToLong(Long::longValue).sum())
                                .isEqualTo(300));
    }

    @Example
    void anErrorThatRecursHoursLaterCountsEachTime() throws Exception {
        Planted first = new Planted(HOUR, HOUR + 600, 0.9, _ -> request("disk is full"));
        Planted second = new Planted(4 * HOUR, 4 * HOUR + 900, 0.9, _ -> request("disk is full"));

        assertCounts(traffic.add(5 * HOUR, 0.2, first, second).incidents(""), first, second);
        assertThat(traffic.critical()).hasSize(2);
    }

    @Example
    void theRequestsOfAWorseningCountOnlyInIt() throws Exception {
        Planted mild = new Planted(HOUR, 3 * HOUR, 0.02, _ -> request("disk is full"));
        Planted worse = new Planted(9000, 9200, 0.3, _ -> request("disk is full"));
        List<Incident> found = traffic.add(3 * HOUR, 0.5, mild, worse).incidents("");

        assertThat(found)
                .hasSize(2)
                .allMatch(one -> one.impact().requests() >= worse.failed())
                .allMatch(one -> one.severity() == Severity.CRITICAL);
        // So rare an error may have occurred a few times before its incident begins.
        long failed = mild.failed() + worse.failed();
        assertThat(found.stream().mapToLong(one -> one.impact().requests()).sum())
                .isBetween(failed - 3, failed);
    }

    @Example
    void eachEnvironmentCountsItsOwnFailures() throws Exception {
        Planted staging = new Planted(720, 1020, 0.9, _ -> request("disk is full"));
        Planted production = new Planted(720, 1020, 0.3, _ -> request("disk is full"));
        traffic.addIn("staging", 1200, 1, staging).addIn("production", 1200, 2, production);

        for (String query : List.of("", "{ resource.service.name = `web` }")) {
            assertThat(traffic.incidents(query))
                    .extracting(
                            Incident::environment,
                            Incident::severity,
                            incident -> incident.impact().requests())
                    .containsExactlyInAnyOrder(
                            tuple("staging", Severity.CRITICAL, staging.failed()),
                            tuple("production", Severity.CRITICAL, production.failed()));
        }
    }

    @Example
    void aFaultWhoseErrorsAllCountInOthersKeepsItsAlert() throws Exception {
        // The sum of both errors coincides with a slowdown, and so is a fault of its own.
        IntFunction<Call> slow = _ -> request(server("cart", 900));
        Planted full = new Planted(700, 1000, 0.3, _ -> request("disk is full"));
        Planted locked = new Planted(1000, 1300, 0.3, _ -> request("table is locked"));
        traffic.add(SECONDS, 2, full, locked, new Planted(700, 1300, 0.6, slow));

        assertThat(traffic.incidents(""))
                .allMatch(incident -> incident.severity() == Severity.CRITICAL)
                .extracting(incident -> incident.description().harm())
                .containsExactlyInAnyOrder(
                        full.failed() + " requests failed in serve",
                        locked.failed() + " requests failed in serve",
                        "its requests count in another incident of this time");
        assertThat(traffic.critical()).hasSize(3);
    }

    @Example
    void aRouteThatHandlesTheErrorIsNotSaidToFail() throws Exception {
        Call attempt = client("web", 1, server("cart", 5).failing("busy")).failing("500");
        Planted failed = new Planted(720, 1020, 0.2, _ -> request("busy"));
        Planted handled =
                new Planted(720, 1020, 0.4, _ -> server("web", 5, attempt).named("browse").ok());
        assertThat(traffic.add(1200, 2, failed, handled).incidents(""))
                .extracting(one -> one.description().harm(), one -> one.impact().routes())
                .containsExactly(
                        tuple(
                                failed.failed() + " requests failed in serve",
                                List.of(new ErrorReport.Root("web", "serve", failed.failed()))));
    }

    @Example
    void slowCodeIsAConsequenceUnlessItWaitsToRetry() throws Exception {
        Call attempt = client("web", 1, server("cart", 5).failing("busy")).failing("500");
        Call slow = server("web", 900, attempt).failing("500");
        Call retrying = server("web", 900, attempt, attempt).failing("500");
        for (Call request : List.of(slow, retrying)) {
            Call healthy = server("web", 5, client("web", 1, server("cart", 5)));
            List<Incident> found =
                    new FailingTraffic(random)
                            .add(
                                    1200,
                                    2,
                                    new Planted(720, 1020, 0.4, _ -> request),
                                    new Planted(0, 1200, 1, _ -> healthy))
                            .incidents("");
            assertThat(found).hasSize(1);
            assertThat(found.getFirst().consequences())
                    .filteredOn(line -> line.startsWith("web is slow in its own code"))
                    .hasSize(request.equals(slow) ? 1 : 0);
        }
    }

    @Example
    void theErrorRateOfACalleeHasEveryAttemptOfAFailedRequest() throws Exception {
        Call attempt = client("web", 6, server("cart", 5).failing("disk is full")).failing("500");
        Call retried = server("web", 30, attempt, attempt, attempt).failing("500");
        Planted outage = new Planted(720, 1020, 1, _ -> retried);

        List<Incident> found = traffic.add(SECONDS, 1, outage).incidents("");

        assertCounts(found, outage);
        assertThat(found.getFirst().description().text()).contains("0% → 100% of serve in cart");
    }

    private static Call in(String route, String message) {
        return request(server("cart", 5).named(route).failing(message));
    }

    private static Call query(String database, String message) {
        Call call = client("cart", 1).with("db.system", "mysql").with("db.namespace", database);
        return request(server("cart", 5, call.failing(message)).failing("500"));
    }

    private static Call rendering(String message) {
        return server("cart", 5, client("cart", 1).named("render").failing(message)).failing("500");
    }

    private static IntFunction<Call> messages(Random random, int products) {
        return _ -> request("no price for " + word(random.nextInt(products)));
    }

    private IntFunction<Call> lockedUsers(String route, int users) {
        return _ -> in(route, "user " + word(random.nextInt(users)) + " is locked");
    }

    private static IntFunction<Call> timeouts(Random random, double lostCallees) {
        return _ -> timeout(random.nextDouble() >= lostCallees);
    }

    private static void assertCounts(List<Incident> found, Planted... faults) {
        assertThat(found)
                .as(
                        "%s for %s",
                        found.stream()
                                .map(one -> one.id() + " " + one.description().text())
                                .toList(),
                        Arrays.toString(faults))
                .allMatch(one -> one.severity() == Severity.CRITICAL && !one.impact().estimated())
                .extracting(one -> one.impact().requests())
                .containsExactlyInAnyOrderElementsOf(
                        Arrays.stream(faults).map(Planted::failed).toList());
    }
}
