package io.tempo.querier.plan;

import io.tempo.core.split.FragmentSource;

import java.util.List;

/**
 * All thresholds beyond which a query reads only a part of its data. The components are those that
 * tests lower. Immutable.
 *
 * @param maxTraces the diagnosis samples a range with more traces, or with half as many if it has a
 *     filter, which costs about as much again. The default is two hours at 30,000 spans a second
 * @param pageTraces up to this size, one join of a UI page's range is cheaper than a join for each
 *     part of it
 * @param baselineTraces an incident's baseline is shortened to this size, since a comparison draws
 *     only about a hundredth of it
 * @param sampleTraces enough for route series and for the frequencies of attribute values
 * @param testedSplitTraces the most split traces whose spans are read to test a filter such as
 *     {@code {a} >> {b}}
 * @param unsureTraces the most split traces whose spans are read because their facts do not tell
 *     whether the request failed
 * @param tracesPerJoin with fewer traces, a join job in a querier costs more than it saves
 * @param tagBytes the size of the row groups that a tag query scans, of which it reads a few
 *     columns. The default is about 90 minutes at 80,000 spans a second, in under 200 jobs
 */
public record ReadBudget(
        long maxTraces,
        double pageTraces,
        double baselineTraces,
        double sampleTraces,
        int testedSplitTraces,
        int unsureTraces,
        long tracesPerJoin,
        long tagBytes) {

    public static final ReadBudget DEFAULT =
            new ReadBudget(
                    20_000_000, 2_000_000, 250_000, 20_000, 10_000, 2_000, 100_000, 16L << 30);

    /**
     * A search joins before it scans after this many rounds. If consumers lag behind a queue, every
     * matching trace turns out older once it is joined, so further rounds would each add few.
     */
    static final int ROUNDS_AFTER_SCAN = 2;

    // TraceQL with the hint scan_traces

    /** Of a request's 500 jobs, this leaves room for bursts, and to join and read the matches. */
    static final int MAX_SCANS = 200;

    /** The further scans of a metrics query, for blocks with bursts of errors. */
    static final int MAX_BURST_SCANS = 100;

    // The diagnosis

    /**
     * The margins, in seconds, in which further spans of a range's traces are looked for. The
     * longest that adds at most {@link #MARGIN_TRACES} to read is used, or else the shortest.
     */
    static final List<Long> MARGINS = List.of(FragmentSource.REACH.toSeconds(), 900L, 240L, 60L);

    static final long MARGIN_TRACES = 300_000;

    /** A sample is this fraction (1/n) of {@link #maxTraces}, so that estimating is much faster. */
    static final int SAMPLE_DIVISOR = 5;

    /** In a larger range, each trace whose spans are read costs pages of many columns. */
    static final long SMALL_TRACES = 200_000;

    /** Divides {@link #unsureTraces} there, since 2,000 scattered traces touch most pages. */
    static final int LARGE_RANGE_DIVISOR = 100;

    /** With more blocks, a job for each in every pass takes too long, so blocks are sampled. */
    static final int MAX_BLOCKS = 40;

    /** The same for errors alone, which are cheaper to read. */
    static final int MAX_BLOCKS_OF_ERRORS = 80;

    /** Enough to show who usually calls whom. */
    static final long SKETCH_TRACES = 100_000;

    /** For a request that reads one set of traces; each pass then takes up to 48 jobs. */
    public static final SampleLimit SAMPLE = new SampleLimit(16, 32, false, _ -> false);

    /** For each side of a comparison, which makes twice the passes. */
    public static final SampleLimit COMPARED_SAMPLE = new SampleLimit(8, 16, false, _ -> false);

    /** For examples, and for each of many incidents. */
    public static final SampleLimit SMALL_SAMPLE = new SampleLimit(4, 0, true, _ -> false);

    /** With more incidents, no jobs are left to complete the split traces of their samples. */
    public static final int INCIDENTS_WITH_NEIGHBOURS = 6;

    /**
     * No further incident is described after this many jobs. The rest of a request's 500 is for the
     * time series, the last incident, and the comparison of the first with its baseline.
     */
    public static final int INCIDENT_JOBS = 260;

    /** After this many of them, a large tenant's other incidents are described from samples. */
    public static final int UNSAMPLED_INCIDENT_JOBS = 100;

    /** So is a longer incident, which alone would use up these jobs. */
    public static final int UNSAMPLED_INCIDENT_SECONDS = 3 * 3600;

    /** A filter cannot use stored route series, so it looks back over at most this many traces. */
    public static final double LOOK_BACK_TRACES = 1_000_000;

    /** The slow requests of an incident are counted in a sample of this size. */
    public static final double SLOW_REQUEST_TRACES = 100_000;

    /**
     * Without a filter every trace that is read counts, so a range of twice that size reads fewer.
     */
    public static final double UNFILTERED_SLOW_REQUEST_TRACES = 20_000;

    /** That sample grows until it can be expected to have this many slow requests. */
    public static final double MIN_SLOW_REQUESTS = 300;

    /** The map of a long range starts no optional search after this many of its 500 jobs. */
    public static final int MAP_JOBS = 350;

    /**
     * Attributes are first sampled from this many row groups; each costs a page of every column.
     */
    public static final int ATTRIBUTE_ROW_GROUPS = 4;

    /** In a large range, the traces of such a sample lie on at most this many pages of a column. */
    public static final int ATTRIBUTE_PAGES = 60;

    /** Every job gets the orphans in three Bloom filters, which must fit in one message. */
    public static final long MAX_ORPHANS = 1_200_000;
}
