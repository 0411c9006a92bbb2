package io.tempo.querier.diagnosis.incident;

import static io.tempo.querier.diagnosis.SpanSource.Call.client;
import static io.tempo.querier.diagnosis.SpanSource.Call.server;

import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.tempo.querier.diagnosis.DiagnosisFilter;
import io.tempo.querier.diagnosis.SpanSource;
import io.tempo.querier.diagnosis.SpanSource.Call;
import io.tempo.querier.diagnosis.incident.IncidentReport.Incident;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.function.UnaryOperator;

/**
 * Requests from {@code web} to {@code cart}, of which planted faults fail some. Each fault knows
 * how many. Times are seconds from the first request.
 */
final class FailingTraffic {

    private static final long START = 36_000;
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final Random random;
    private final SpanSource source = new SpanSource();
    private int end;

    /** Fails a share of the requests from the second {@code from} to before {@code to}. */
    static final class Planted {
        private final int from;
        private final int to;
        private final double share;
        private final IntFunction<Call> request;
        private long failed;

        /** {@code request} returns a failed request for a second. */
        Planted(int from, int to, double share, IntFunction<Call> request) {
            this.from = from;
            this.to = to;
            this.share = share;
            this.request = request;
        }

        long failed() {
            return failed;
        }

        @Override
        public String toString() {
            return "%d failures from %d to %d".formatted(failed, from, to);
        }
    }

    FailingTraffic(Random random) {
        this.random = random;
    }

    /** A request that fails in the operation of {@code cart} with a message, unless that is "". */
    static Call request(String message) {
        return request(server("cart", 5).failing(message));
    }

    static Call request(Call cart) {
        String passedOn = cart.error().isEmpty() ? "" : "500";
        return server("web", 5, call(cart).failing(passedOn)).failing(passedOn);
    }

    /** A request whose call of {@code cart} fails without a span of the callee. */
    static Call unanswered(String message) {
        return server("web", 5, call().failing(message)).failing("500");
    }

    /** A request that gives up after two seconds, while {@code cart} works for a minute. */
    static Call timeout(boolean hasCallee) {
        Call call = hasCallee ? call(server("cart", 60_000)) : call();
        return givingUp(server("web", 0, givingUp(call).failing("context deadline exceeded")))
                .failing("500");
    }

    private static Call call(Call... cart) {
        return client("web", 1, cart).with("server.address", "cart");
    }

    private static Call givingUp(Call call) {
        return call.with(
                span -> span.setEndTimeUnixNano(span.getStartTimeUnixNano() + TIMEOUT_NANOS));
    }

    /** Returns a different word for each number, which is not masked as a number would be. */
    static String word(int number) {
        return (number < 20 ? "" : word(number / 20))
                + "bcdfghjklmnpqrstvwxz".charAt(number % 20)
                + "o";
    }

    /** Adds requests at a rate a second. Each is failed by at most one fault. */
    FailingTraffic add(int seconds, double rate, Planted... faults) {
        return add(seconds, rate, UnaryOperator.identity(), faults);
    }

    FailingTraffic addIn(String environment, int seconds, double rate, Planted... faults) {
        return add(seconds, rate, request -> inEnvironment(request, environment), faults);
    }

    private FailingTraffic add(
            int seconds, double rate, UnaryOperator<Call> change, Planted... faults) {
        end = Math.max(end, seconds);
        for (int number = 0; number < seconds * rate; number++) {
            int second = (int) (number / rate);
            source.add(START + second, 1, change.apply(requestAt(second, faults)));
        }
        return this;
    }

    private Call requestAt(int second, Planted... faults) {
        double left = random.nextDouble();
        for (Planted fault : faults) {
            left -= second >= fault.from && second < fault.to ? fault.share : 0;
            if (left < 0) {
                fault.failed++;
                return fault.request.apply(second);
            }
        }
        return request("");
    }

    private static Call inEnvironment(Call call, String environment) {
        List<Call> children = new ArrayList<>();
        call.children().forEach(child -> children.add(inEnvironment(child, environment)));
        return new Call(
                        call.service(),
                        call.name(),
                        call.kind(),
                        call.selfMillis(),
                        call.error(),
                        children,
                        call.change())
                .inEnvironment(environment);
    }

    /** Stores a share of the spans that outlast a time-out in a block of their own. */
    FailingTraffic withLateCallees(double share) {
        source.inBlocks(one -> isLong(one) && random.nextDouble() < share ? 1 : 0);
        return this;
    }

    private static boolean isLong(ResourceSpans one) {
        Span span = one.getScopeSpans(0).getSpans(0);
        return span.getEndTimeUnixNano() - span.getStartTimeUnixNano() > TIMEOUT_NANOS;
    }

    /** Returns the incidents of errors among the traces of a query. */
    List<Incident> incidents(String query) throws Exception {
        return source
                .ask(session -> IncidentFinder.find(session, range(query), Set.of()))
                .incidents()
                .stream()
                .filter(incident -> incident.cause() != null)
                .toList();
    }

    /** Returns the faults for which a critical alert is sent. */
    List<FaultState> critical() throws Exception {
        return source
                .ask(session -> IncidentFinder.states(session, range(""), Severity.WARNING))
                .stream()
                .filter(state -> state.severity() == Severity.CRITICAL)
                .toList();
    }

    private DiagnosisFilter range(String query) {
        return DiagnosisFilter.of(query, START, START + end - 1);
    }
}
