package io.tempo.core.facts;

import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.PageOutput;

import java.io.IOException;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Identifies one time series of a route; see {@link RouteSeries}. Fields that its {@link Kind} does
 * not use are "".
 *
 * @param service the full name of the service
 * @param route "" for spans whose server span is missing
 * @param peer the dependency that is called; for an error, the dependency whose call had the error
 * @param otherService the callee, or the producer of a message
 * @param operation the operation of the producer span, or of the span in which an error began; for
 *     the requests of a GraphQL operation, the route that serves it
 * @param error the {@linkplain io.tempo.core.cause.ErrorKey#id id} of an error's group, followed by
 *     the mark of a {@link Lifetime}
 * @param adjustedCount how many real requests each counted one stands for, because of sampling
 * @param isProbe whether the series counts the traces of health checks and scrapes, not of users
 */
public record RouteSeriesKey(
        String service,
        String route,
        Kind kind,
        String peer,
        String otherService,
        String operation,
        String error,
        Deployment deployment,
        double adjustedCount,
        boolean isProbe) {

    /**
     * The kind of a series, which says what it counts and which duration it measures. The order of
     * the constants is part of the stored format.
     */
    public enum Kind {
        /** The requests to the route, with their duration. */
        REQUESTS,
        /** The messages that a consumer's route receives, with the duration of their processing. */
        MESSAGES,
        /**
         * The time in the service's own code: the self time of the spans that are not part of a
         * call.
         */
        OWN_CODE,
        /** The time in calls to a database. */
        DATABASE,
        /**
         * The time in calls that no span answers, such as those to an external API. Calls to a
         * database are not included.
         */
        DEPENDENCY,
        /** The time of calls to another service that lies outside the callee's spans. */
        NETWORK,
        /** The time in producer spans. */
        SENDING,
        /** The time between a producer span and the route's consumer span. */
        QUEUE,
        /** The number of calls to a dependency, with their total duration. */
        CALLS,
        /**
         * The traces that failed because of an error, with their duration. Their calls are their
         * requests to the route that had the error: several if these were retried.
         */
        FAILURES,
        /**
         * The requests with an error that did not fail them, such as a handled error or a refusal.
         */
        OTHER_ERRORS;

        /** Returns whether a series of this kind counts all requests to its route. */
        public boolean isTraffic() {
            return this == REQUESTS || this == MESSAGES;
        }

        /** Returns whether a series of this kind counts requests with an error. */
        public boolean isError() {
            return this == FAILURES || this == OTHER_ERRORS;
        }

        /**
         * Returns whether a series of this kind divides its requests into histogram buckets, as all
         * do that count neither traffic nor errors. The other kinds use only bucket 0.
         */
        public boolean hasBuckets() {
            return !isTraffic() && !isError();
        }

        /**
         * Returns the value, in microseconds, that determines a request's histogram bucket. For
         * {@link #CALLS}, each call counts as 2 ms, so that up to three calls fall into the first
         * bucket and are never too many.
         */
        public double sizeOf(double calls, double micros) {
            return this == CALLS ? 2000 * calls : hasBuckets() ? micros : 0;
        }
    }

    /**
     * Whether a series counts connections that stayed open. Only a route's history tells whether
     * these are streams or calls that hang. The mark is appended to {@link #error}, so that release
     * 0.10 can still read the key.
     */
    public enum Lifetime {
        /** The series counts ordinary requests or their errors. */
        SHORT(""),
        /** The series counts RPCs that lasted for minutes, or upgraded HTTP connections. */
        LONG("~long"),
        /** Like {@link #LONG}, where the error is an exceeded deadline or a cancellation. */
        EXPIRED("~expired");

        private final String mark;

        Lifetime(String mark) {
            this.mark = mark;
        }
    }

    private static final List<Kind> KINDS = List.of(Kind.values());

    /** Returns a key with only a service, a route and a kind. */
    public static RouteSeriesKey of(String service, String route, Kind kind) {
        return new RouteSeriesKey(
                service, route, kind, "", "", "", "", Deployment.UNKNOWN, 1, false);
    }

    /**
     * Returns a text that identifies this key apart from its deployment and sampling weight, and is
     * the same in every process.
     */
    public String text() {
        return Stream.of(service, kind.name(), peer, otherService, operation, error, route)
                .map(part -> part.length() + ":" + part)
                .collect(Collectors.joining("", "", isProbe ? "probe" : ""));
    }

    /**
     * Returns this key without its environment, version and sampling weight, so that series which
     * differ only in these can be added up.
     */
    public RouteSeriesKey pooled() {
        return new RouteSeriesKey(
                service,
                route,
                kind,
                peer,
                otherService,
                operation,
                error,
                Deployment.UNKNOWN,
                1,
                isProbe);
    }

    /** Returns this key with another kind, and without its deployment and sampling weight. */
    public RouteSeriesKey as(Kind other) {
        return new RouteSeriesKey(
                service,
                route,
                other,
                peer,
                otherService,
                operation,
                error,
                Deployment.UNKNOWN,
                1,
                isProbe);
    }

    /**
     * Returns this key without its route, deployment and sampling weight. The matching series of
     * all routes share the result.
     */
    public RouteSeriesKey ofAllRoutes() {
        return in("");
    }

    /** Returns this key with another route, and without its deployment and sampling weight. */
    public RouteSeriesKey in(String other) {
        return new RouteSeriesKey(
                service,
                other,
                kind,
                peer,
                otherService,
                operation,
                error,
                Deployment.UNKNOWN,
                1,
                isProbe);
    }

    /** Returns this key with another dependency. */
    public RouteSeriesKey withPeer(String other) {
        return new RouteSeriesKey(
                service,
                route,
                kind,
                other,
                otherService,
                operation,
                error,
                deployment,
                adjustedCount,
                isProbe);
    }

    /** Returns whether the series counts connections that stayed open. */
    public Lifetime lifetime() {
        if (error.endsWith(Lifetime.LONG.mark)) {
            return Lifetime.LONG;
        }
        return error.endsWith(Lifetime.EXPIRED.mark) ? Lifetime.EXPIRED : Lifetime.SHORT;
    }

    /** Returns this key with another lifetime. */
    public RouteSeriesKey withLifetime(Lifetime other) {
        Lifetime own = lifetime();
        return own == other
                ? this
                : new RouteSeriesKey(
                        service,
                        route,
                        kind,
                        peer,
                        otherService,
                        operation,
                        error.substring(0, error.length() - own.mark.length()) + other.mark,
                        deployment,
                        adjustedCount,
                        isProbe);
    }

    /** Returns this key for the traces of probes, or for those of users. */
    public RouteSeriesKey ofProbes(boolean probes) {
        return new RouteSeriesKey(
                service,
                route,
                kind,
                peer,
                otherService,
                operation,
                error,
                deployment,
                adjustedCount,
                probes);
    }

    /** Returns this key with its sampling weight multiplied by {@code weight}. */
    RouteSeriesKey times(double weight) {
        return weight == 1
                ? this
                : new RouteSeriesKey(
                        service,
                        route,
                        kind,
                        peer,
                        otherService,
                        operation,
                        error,
                        deployment,
                        weight * adjustedCount,
                        isProbe);
    }

    /** Writes this key in the form that {@link #read} reads. */
    public void write(PageOutput out) {
        // The kind of a probe's series is stored as a varint that is padded to two bytes.
        out.writeByte(kind.ordinal() | (isProbe ? 0x80 : 0));
        if (isProbe) {
            out.writeByte(0);
        }
        Stream.of(
                        service,
                        route,
                        peer,
                        otherService,
                        operation,
                        error,
                        deployment.environment(),
                        deployment.version())
                .forEach(out::writeText);
        out.writeDouble(adjustedCount);
    }

    /**
     * Reads what {@link #write} wrote.
     *
     * @throws IOException if the input is not a valid key
     */
    public static RouteSeriesKey read(PageInput in) throws IOException {
        int before = in.remaining();
        Kind kind = KINDS.get(in.readVarint(KINDS.size() - 1));
        boolean isProbe = before - in.remaining() > 1;
        return new RouteSeriesKey(
                in.readText(),
                in.readText(),
                kind,
                in.readText(),
                in.readText(),
                in.readText(),
                in.readText(),
                new Deployment(in.readText(), in.readText()),
                in.readDouble(),
                isProbe);
    }
}
