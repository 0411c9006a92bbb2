package io.tempo.querier.facts.plan;

import io.tempo.core.split.FragmentSource;

import java.util.List;

/**
 * The thresholds beyond which the planner lets the diagnosis read only a part of its data. A
 * threshold is a record component if tests need to lower it, and otherwise a constant. Two sample
 * sizes are defined elsewhere, because jobs draw these samples themselves. {@code SeriesTask} has
 * the size for {@code compare()}, and {@code Sampling} has the size for the hint {@code sample}.
 * Immutable.
 *
 * @param maxTraces the most traces that the diagnosis reads completely; a larger range is sampled.
 *     The limit is halved if there is a filter, because testing the filter about doubles the cost.
 *     The default is about the number of traces that arrive in two hours at 30,000 spans per second
 * @param pageTraces the most traces in a UI page's time range for which the split traces are joined
 *     once for the whole range. In a larger range, they are joined separately for each incident
 * @param baselineTraces the most traces in the baseline period of an incident. A longer period is
 *     shortened, since a comparison samples only about a hundredth of this number
 * @param sampleTraces the size of a sample from which route series or the frequencies of attribute
 *     values are estimated
 * @param testedSplitTraces the most split traces whose spans are read to test a filter such as
 *     {@code {a} >> {b}}
 * @param unsureTraces the most split traces whose spans are read because their facts do not tell
 *     whether the request failed
 * @param tracesPerJoin the fewest traces for which a join is run in a querier. With fewer, the job
 *     costs more than it saves
 */
public record ReadBudget(
        long maxTraces,
        double pageTraces,
        double baselineTraces,
        double sampleTraces,
        int testedSplitTraces,
        int unsureTraces,
        long tracesPerJoin) {

    public static final ReadBudget DEFAULT =
            new ReadBudget(20_000_000, 2_000_000, 250_000, 20_000, 10_000, 2_000, 100_000);

    /** The further scans of a sampled metrics query, for blocks with bursts of errors. */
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

    /**
     * The most traces in a small range. In a larger one, each trace whose spans are read costs
     * pages of many columns.
     */
    static final long SMALL_TRACES = 200_000;

    /** Divides {@link #unsureTraces} there, since 2,000 scattered traces touch most pages. */
    static final int LARGE_RANGE_DIVISOR = 100;

    /** With more blocks, a job for each in every pass takes too long, so blocks are sampled. */
    static final int MAX_BLOCKS = 40;

    /**
     * The most blocks that are read without sampling for errors alone, which are cheaper to read.
     */
    static final int MAX_BLOCKS_OF_ERRORS = 80;

    /** The errors of a longer block are not counted by second, which takes quadratic time. */
    public static final long MAX_SECONDS_BY_SECOND = 2 * 3600;

    /** Enough to show who usually calls whom. */
    static final long SKETCH_TRACES = 100_000;

    /**
     * The sample for a request that reads one set of traces; each pass then takes up to 48 jobs.
     */
    public static final SampleLimit SAMPLE = new SampleLimit(16, 32, false, _ -> false);

    /** The sample for each side of a comparison, which makes twice the passes. */
    public static final SampleLimit COMPARED_SAMPLE = new SampleLimit(8, 16, false, _ -> false);

    /** The sample for examples, and for each of many incidents. */
    public static final SampleLimit SMALL_SAMPLE = new SampleLimit(4, 0, true, _ -> false);

    /**
     * Bursts of one error that are further apart are separate, and each may get a sampled block.
     */
    static final long BURST_GAP_SECONDS = 600;

    /** The errors of a block with fewer of its traces in the range most likely lie outside. */
    static final double MIN_SHARE_FOR_ERRORS = 0.05;

    // Incidents and the map

    /** The most incidents in a report, since describing one reads the facts of its whole time. */
    public static final int MAX_INCIDENTS = 50;

    /** Attributes are compared only for this many, since that reads their traces. */
    public static final int INCIDENTS_WITH_ATTRIBUTES = 3;

    /** Series times minutes; beyond about 200 series, the day before is read in longer steps. */
    public static final long MAX_HISTORY_POINTS = 300_000;

    /** The route series of more blocks, at up to 2 MB each, would exceed the result cache. */
    public static final int MAX_UNSUMMED_BLOCKS = 48;

    /**
     * Their cached sums then cover this time, or this many steps if that is longer. A longer sum
     * would exceed the size of a cache entry, and be dropped with any of more blocks.
     */
    public static final long SUM_SECONDS = 900;

    public static final long SUM_STEPS = 6;

    /** With more incidents, no jobs are left to complete the split traces of their samples. */
    static final int INCIDENTS_WITH_NEIGHBOURS = 6;

    /**
     * No further incident is described after this many jobs. The rest of a request's 500 is for the
     * time series, the last incident, and the comparison of the first with its baseline.
     */
    static final int INCIDENT_JOBS = 260;

    /**
     * Nor after this many incidents of errors whose blocks were sampled, each of which costs about
     * ten bucket requests per block. A {@link #SMALL_SAMPLE} for each would take all these jobs.
     */
    static final int SAMPLED_ERROR_INCIDENTS = 22;

    /** After this many jobs, a large tenant's other incidents are described from samples. */
    static final int UNSAMPLED_INCIDENT_JOBS = 100;

    /**
     * A longer incident is also described from a sample, since it alone would use up these jobs.
     */
    static final int UNSAMPLED_INCIDENT_SECONDS = 3 * 3600;

    /** A filter cannot use stored route series, so it looks back over at most this many traces. */
    static final double LOOK_BACK_TRACES = 1_000_000;

    /** The slow requests of an incident are counted in a sample of this size. */
    static final double SLOW_REQUEST_TRACES = 100_000;

    /**
     * Without a filter every trace that is read counts, so a range of twice that size reads fewer.
     */
    static final double UNFILTERED_SLOW_REQUEST_TRACES = 20_000;

    /** The sample of slow requests grows until it can be expected to have this many. */
    static final double MIN_SLOW_REQUESTS = 300;

    /** The steps of all series that are searched for slowdowns, the costliest part of detection. */
    public static final int SLOWDOWN_STEPS = 150_000;

    /** The map of a long range starts no optional search after this many of its 500 jobs. */
    public static final int MAP_JOBS = 350;

    /** The map reads this far before its range, to recognize a service that is down throughout. */
    public static final long MAP_LOOK_BACK_SECONDS = 3600;

    /** Span links are not indexed, so the map follows only those of the range's last hours. */
    public static final long LINK_SECONDS = 6 * 3600;

    /** The services with the most links; each costs at least two searches. */
    public static final int LINK_SERVICES = 20;

    /** The newest traces of each service, which mostly show a sender of one message in twenty. */
    public static final int LINK_TRACES = 50;

    /** The links that are followed; each hundred costs a search. */
    public static final int LINKS_PER_SERVICE = 300;

    /** A search shows only a span's first link, so this many traces are also read by their ID. */
    public static final int WHOLE_LINK_TRACES = 3;

    /** Replaces that limit if a trace has several links, since a batch may have many senders. */
    public static final int WHOLE_BATCH_TRACES = 10;

    // Samples of traces

    /** Drawn uniformly, which shows a change in one request of a hundred about ten times. */
    public static final int UNIFORM_TRACES = 1000;

    /** Enough to test whether an error has become more frequent. */
    public static final int TRACES_PER_ERROR = 30;

    /** The errors whose counts differ most; each adds traces to both samples of a comparison. */
    public static final int CHANGED_ERRORS = 40;

    /** The traces sampled for each root operation, so that a rare one is compared too. */
    public static final int TRACES_PER_ROOT = 12;

    /**
     * The most extra traces for all errors together, and again for all roots, so that the sample
     * stays small.
     */
    public static final int FURTHER_TRACES = 1200;

    /**
     * If there are many errors or roots, the most frequent get this many traces each, since fewer
     * show nothing.
     */
    public static final int MIN_STRATUM_TRACES = 4;

    /** The frontend builds a call tree of each sampled trace, so it draws fewer large ones. */
    public static final int MAX_SAMPLED_SPANS = 300_000;

    /** A smaller sample would show only chance, so this many are drawn however large they are. */
    public static final int MIN_SAMPLED_TRACES = 50;

    // Samples of attributes

    /**
     * The traces sampled for each side of a comparison. A value's share is then right within 4.5
     * points.
     */
    public static final int ATTRIBUTE_TRACES = 500;

    /** The spans of a trace whose attributes are compared; further ones are mostly repetitions. */
    public static final int ATTRIBUTE_SPANS_PER_TRACE = 50;

    /** The attributes that are compared, since the search reads and returns each of them. */
    public static final int ATTRIBUTE_FIELDS = 30;

    /** The operations whose spans are compared; each adds a condition to the search. */
    public static final int ATTRIBUTE_OPERATIONS = 50;

    /** Only the most important findings get attributes and a history, since each needs queries. */
    public static final int FINDINGS_WITH_ATTRIBUTES = 3;

    /**
     * The traces sampled for a finding's slow or failed calls. Few suffice, since only frequent
     * values are shown.
     */
    public static final int BAD_CALL_TRACES = 150;

    /** Up to this many calls of a trace, one search reads both the slow ones and the others. */
    public static final int CALLS_PER_TRACE = 10;

    /** The operations around the findings whose values are listed; two share a query per side. */
    public static final int OPERATIONS_WITH_VALUES = 6;

    /**
     * The traces sampled for attribute values, which shows a value of one call in a hundred about
     * ten times.
     */
    public static final int VALUE_TRACES = 1000;

    /** Beyond {@link #sampleTraces}, few sampled traces share a page, so each costs more. */
    public static final int VALUE_TRACES_OF_LARGE_RANGE = 200;

    /** The hash range of a block with fewer traces says little about where its partition ends. */
    public static final int MIN_PARTITION_TRACES = 100;

    /** A sample that needs a larger share of the partitions uses all, since it would skip few. */
    public static final double MAX_PARTITION_SHARE = 0.75;

    /**
     * Rounding a range by this fraction (1/n) lets the result cache serve it after a small move.
     */
    public static final int STABLE_RANGE_DIVISOR = 8;

    /** A sample of the rounded range is drawn again if less than this share is in the exact one. */
    public static final double MIN_STABLE_SHARE = 0.75;

    /**
     * Attributes are first sampled from this many row groups; each costs a page of every column.
     */
    public static final int ATTRIBUTE_ROW_GROUPS = 4;

    /**
     * The row groups from which attributes are first sampled if a request limits its traces, since
     * a page draws up to a dozen samples.
     */
    public static final int LIMITED_ATTRIBUTE_ROW_GROUPS = 2;

    /** Such a request looks into more row groups only while it has found fewer traces than this. */
    public static final int MIN_ATTRIBUTE_TRACES = 30;

    /** However rare its traces are, it reads them from at most this many row groups. */
    public static final int MAX_ATTRIBUTE_ROW_GROUPS = 4;

    /** In a large range, the traces of such a sample lie on at most this many pages of a column. */
    public static final int ATTRIBUTE_PAGES = 60;

    /** An example trace is kept if it takes at most 1/n of the memory that its request has left. */
    public static final int KEPT_EXAMPLE_DIVISOR = 32;

    // Joins of split traces

    /** A request may join the current range, the baseline, and once more to count calls. */
    public static final int JOINS_PER_REQUEST = 3;

    /** The memory for a join is estimated from its orphans, before their facts are read. */
    public static final long BYTES_PER_ORPHAN = 120;

    /** What an orphan adds if its trace has errors, whose facts have messages and types. */
    public static final long BYTES_PER_FAILING_ORPHAN = 360;

    /** Outcomes may take this fraction (1/n) of the memory for joins; others are computed again. */
    public static final int JUDGEMENTS_DIVISOR = 12;

    /**
     * Route series share the memory for joins. This is several times the size of a cell, because a
     * list of series may grow to twice its limit, and a request may have two lists.
     */
    public static final long SERIES_BYTES_PER_CELL = 80;

    /**
     * The parts of a filter such as {@code {a} >> {b}} that narrow it down; each costs a search.
     */
    public static final int MAX_FRAGMENT_FILTERS = 3;

    /** A job may get all orphans in three Bloom filters, which must fit in one message. */
    public static final long MAX_ORPHANS = 1_200_000;
}
