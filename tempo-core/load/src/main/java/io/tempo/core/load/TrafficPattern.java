package io.tempo.core.load;

import java.util.Locale;

/** Shapes of traffic that stress different parts of a tracing backend. */
public enum TrafficPattern {

    /** Whole traces of small spans in large requests, as {@link LoadShape} describes. */
    BULK(1_000_000, 4),

    /** Hundreds of pods that each send their few spans of a trace; see {@link FleetRequests}. */
    FLEET(200_000, 100),

    /** Prompts and completions of 2 to 100 kB, in traces that last long. */
    GENAI(3_000, 4),

    /** 100,000 distinct attribute keys, and ids in span names. */
    KEYS(250_000, 4),

    /** Twelve traces that grow for the whole run. */
    LONG(250_000, 4),

    /** Many tenants in turn, each with one small trace. */
    TENANTS(200_000, 16);

    public static final int DEFAULT_TENANTS = 500;

    private final long spans;
    private final int connections;

    TrafficPattern(long spans, int connections) {
        this.spans = spans;
        this.connections = connections;
    }

    /** The spans of a usual run: 100 to 400 MB of requests. */
    public long spans() {
        return spans;
    }

    /** The connections of a usual run. */
    public int connections() {
        return connections;
    }

    /** Whether requests are sent with gzip. */
    public boolean isCompressed() {
        return this == FLEET;
    }

    /**
     * The tenant of a request.
     *
     * @param name the tenant, or for {@link #TENANTS} the prefix of all; null for none
     * @param tenants the number of tenants in the pattern {@link #TENANTS}
     * @return null for none
     */
    public String tenant(String name, long request, int tenants) {
        return this == TENANTS ? (name == null ? "tenant" : name) + "-" + request % tenants : name;
    }

    /** The requests of a seed. The result is not thread-safe; make one for each thread. */
    public RequestSource requests(long seed) {
        return switch (this) {
            case BULK -> new LoadShape(seed);
            case FLEET -> new FleetRequests(seed);
            case GENAI -> new GenAiRequests(seed);
            case KEYS -> new HighCardinalityRequests(seed);
            case LONG -> new LongTraceRequests(seed);
            case TENANTS -> new SmallTenantRequests(seed);
        };
    }

    /** The name on the command line. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
