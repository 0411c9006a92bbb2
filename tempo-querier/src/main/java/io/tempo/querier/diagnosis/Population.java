package io.tempo.querier.diagnosis;

import com.google.common.collect.Maps;
import com.google.common.collect.Multimaps;

import io.tempo.core.cause.DetailsHint;
import io.tempo.core.census.Census;
import io.tempo.core.census.CensusPlan;
import io.tempo.core.census.Stratum;
import io.tempo.core.census.Stratum.Kind;
import io.tempo.core.census.StratumMember;
import io.tempo.core.census.Tally;
import io.tempo.core.model.SpanOutcome;
import io.tempo.core.model.TraceId;
import io.tempo.core.search.TraceMatch;
import io.tempo.querier.job.TraceSubset.Copies;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.ToDoubleFunction;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The traces of a selection: their {@link Census}, from which samples are drawn. Usually that is
 * the sum of what the blocks have stored, and counts parts of all traces. Small data is scanned
 * instead. If a query finds too few of the stored members, a search finds its traces, and a bounded
 * number of them are counted. For one thread.
 */
public final class Population {

    /** The members that a census keeps, unless a page needs none of a kind. */
    private static final Map<Kind, Integer> MEMBERS =
            Map.of(
                    Kind.TRACE,
                    3000,
                    Kind.DOUBTFUL,
                    30,
                    Kind.ERROR,
                    2000,
                    Kind.ENTRY,
                    500,
                    Kind.ORPHAN,
                    30,
                    Kind.UNANSWERED,
                    30);

    /**
     * The traces that are tested against a query: of all, and of each stratum that may have many
     * matches.
     */
    private static final int TESTED_TRACES = 2000;

    private static final int TESTED_MEMBERS = 100;

    /** Of each of thousands of errors, to tell which ones a query has. */
    private static final int SCREENED_MEMBERS = 3;

    /**
     * With a smaller sample of its traces, a query is rare enough for the indexes to find them all.
     */
    private static final int LEAST_MATCHES = 20;

    /**
     * The same where only the uniform sample stands for the query. Its share of the tested members
     * of a frequent error must not round to none.
     */
    private static final int LEAST_UNIFORM_MATCHES = 100;

    /**
     * Of a rare query. Each trace that is examined costs a page of many columns; the others are
     * only counted.
     */
    static final int EXAMINED_TRACES = 200;

    /** The uniform sample of a range is too small with fewer traces, unless the range has few. */
    private static final int LEAST_UNIFORM_TRACES = 200;

    /** The same if its blocks are too large for a scan. */
    private static final int LEAST_UNIFORM_TRACES_OF_LARGE = 30;

    /** What a census has counted. */
    private enum Basis {
        /** The parts of all traces. */
        STORED,
        /** The whole traces of the selection. */
        SCANNED,
        /** The whole traces that a search has found, or a uniform sample of them. */
        FOUND
    }

    /**
     * How many traces of the selection each one stands for, in the strata of errors and in the
     * others.
     *
     * @param complete the errors of which all traces were examined
     * @param hasAll whether all traces were
     */
    private record Weights(double others, double errors, Set<Stratum> complete, boolean hasAll) {
        static final Weights NONE = new Weights(1, 1, Set.of(), true);
    }

    private final TraceSource source;
    private final Selection selection;
    private final Census census;
    private final Basis basis;

    private final Weights weights;

    private final Population stored;
    private Population everything;
    private Sample matches;
    private boolean lacksLookups;
    private Allocation allocation;
    private OperationCounts operationCounts;

    private Population(
            TraceSource source,
            Selection selection,
            Census census,
            Basis basis,
            Weights weights,
            Population stored) {
        this.source = source;
        this.selection = selection;
        this.census = census;
        this.basis = basis;
        this.weights = weights;
        this.stored = stored == null ? this : stored;
    }

    private Population counted(Census other, Basis counted, Weights each) {
        return new Population(source, selection, other, counted, each, stored);
    }

    /** Counts some kinds of strata, in steps of a length. */
    public static Population of(
            TraceSource source, Selection selection, long stepSeconds, Kind... kinds)
            throws InterruptedException {
        Map<Kind, Integer> members = new EnumMap<>(Kind.class);
        Arrays.stream(kinds).forEach(kind -> members.put(kind, MEMBERS.getOrDefault(kind, 0)));
        members.putIfAbsent(Kind.TRACE, 0);
        if (!selection.isEverything()) {
            Stream.of(Kind.TRACE, Kind.ERROR, Kind.ENTRY)
                    .forEach(kind -> members.put(kind, MEMBERS.get(kind)));
        }
        Census census = source.census(selection.plan(stepSeconds, members), Optional.empty());
        return new Population(
                        source, selection.everything(), census, Basis.STORED, Weights.NONE, null)
                .narrowed(selection);
    }

    private Population narrowed(Selection wanted) throws InterruptedException {
        Population all = new Population(source, wanted, census, Basis.STORED, Weights.NONE, this);
        if (census.tallies().isEmpty()) {
            return all;
        }
        long traces = census.count(Kind.TRACE);
        if (source.isSmall(wanted, traces)) {
            return all.scanned();
        }
        return wanted.isEverything() || all.hasEnoughMatches(traces) ? all : all.found();
    }

    private Population found() throws InterruptedException {
        if (!source.isLarge(selection) || selection.relatesSpans()) {
            return scanned();
        }
        int limit = source.maxFound();
        List<StratumMember> found = source.find(selection, limit);
        if (found.size() <= EXAMINED_TRACES) {
            Census exact = source.census(census.plan(), selection.query(), found);
            return counted(exact, Basis.FOUND, Weights.NONE);
        }
        double each = found.size() < limit ? 1 : 1 / found.getLast().lot();
        List<StratumMember> examined = found.subList(0, EXAMINED_TRACES);
        // Failed traces are examined apart, or a few of them would be missed.
        List<StratumMember> failed =
                source.mayMatch(found, selection.withQuery("{ " + SpanOutcome.ANY_ERROR + " }"));
        Map<Stratum, List<StratumMember>> rare = rareErrors();
        Map<TraceId, StratumMember> tested = new HashMap<>();
        rare.values().forEach(some -> some.forEach(one -> tested.put(one.trace(), one)));
        List<StratumMember> frequent =
                failed.stream().filter(one -> !tested.containsKey(one.trace())).toList();
        frequent.stream().limit(TESTED_MEMBERS).forEach(one -> tested.put(one.trace(), one));
        Census both = new Census(census.plan());
        both.add(censusOf(kind -> kind != Kind.ERROR, examined));
        both.add(censusOf(kind -> kind == Kind.ERROR, List.copyOf(tested.values())));
        double others = (double) found.size() / EXAMINED_TRACES;
        double errors = Math.max(1, (double) frequent.size() / TESTED_MEMBERS);
        long healthy =
                examined.stream().filter(Predicate.not(Set.copyOf(failed)::contains)).count();
        if (errors < others && healthy > 0) {
            // Failed traces have their own weight then, and the others stand for exactly the rest.
            others = Math.max(errors, (double) (found.size() - failed.size()) / (double) healthy);
        }
        return counted(
                both, Basis.FOUND, new Weights(each * others, each * errors, rare.keySet(), false));
    }

    /** The matches of each error of which the sample has all traces, as far as these are few. */
    private Map<Stratum, List<StratumMember>> rareErrors() throws InterruptedException {
        Sample sample = matches();
        Map<Stratum, List<StratumMember>> rare = new HashMap<>();
        int room = EXAMINED_TRACES;
        for (var error :
                Multimaps.index(sample.of(Kind.ERROR), one -> one.stratum().errorOnly())
                        .asMap()
                        .entrySet()) {
            List<StratumMember> matching =
                    error.getValue().stream()
                            .flatMap(one -> one.members().stream())
                            .filter(member -> sample.found().containsKey(member.trace()))
                            .toList();
            if (!matching.isEmpty()
                    && matching.size() <= room
                    && error.getValue().stream().allMatch(Sample.Drawn::isComplete)) {
                rare.put(error.getKey(), matching);
                room -= matching.size();
            }
        }
        return rare;
    }

    private Census censusOf(Predicate<Kind> kinds, List<StratumMember> traces)
            throws InterruptedException {
        CensusPlan all = census.plan();
        CensusPlan plan =
                selection.plan(all.stepSeconds(), Maps.filterKeys(all.members(), kinds::test));
        return traces.isEmpty() ? new Census(plan) : source.census(plan, selection.query(), traces);
    }

    /**
     * Compares the precision of the matches among so many traces with a uniform sample's (Kish,
     * 1965).
     */
    private boolean hasEnoughMatches(long traces) throws InterruptedException {
        List<WeightedTrace> found = matches().traces();
        double sum = found.stream().mapToDouble(WeightedTrace::weight).sum();
        double squares = found.stream().mapToDouble(one -> one.weight() * one.weight()).sum();
        if (selection.isAboutErrors() || selection.service().isPresent()) {
            return sum > 0 && sum * sum >= LEAST_MATCHES * squares;
        }
        // Failed traces are drawn densely. Many of them say nothing about the others, of which the
        // draw may just have missed one.
        int drawn = matches().of(Kind.TRACE).stream().mapToInt(one -> one.members().size()).sum();
        double missed = (double) traces / Math.max(1, drawn);
        // Without a sample, a query that relates spans would join all split traces.
        int least = selection.relatesSpans() ? LEAST_MATCHES : LEAST_UNIFORM_MATCHES;
        return sum > 0 && sum * sum >= least * (squares + missed * missed);
    }

    /**
     * The same traces; read from the blocks if the range is so small a part of them that the sample
     * has few.
     */
    Population withUniformSample() throws InterruptedException {
        Tally traces = census.traces();
        boolean canScan = source.canScan(selection);
        int least = canScan ? LEAST_UNIFORM_TRACES : LEAST_UNIFORM_TRACES_OF_LARGE;
        if (isScanned()
                || traces.members().size() >= Math.min(least, (double) traces.count() / 5)) {
            return this;
        }
        return canScan ? scanned() : found();
    }

    /** The same traces with an exact census, at a cost that grows with the data. */
    private Population scanned() throws InterruptedException {
        Census exact = source.census(census.plan(), Optional.of(selection.query()));
        return counted(exact, Basis.SCANNED, Weights.NONE);
    }

    /** All traces of the same time. */
    Population everything() throws InterruptedException {
        if (everything == null) {
            everything = selection.isEverything() ? this : stored.narrowed(selection.everything());
        }
        return everything;
    }

    public TraceSource source() {
        return source;
    }

    public Selection selection() {
        return selection;
    }

    public Census census() {
        return census;
    }

    /**
     * The counts to compare with those of another population: of all traces, unless both are
     * counted.
     */
    Population beside(Population other) {
        return isCounted() && other.isCounted() ? this : stored;
    }

    OperationCounts operationCounts() {
        if (operationCounts == null) {
            operationCounts = new OperationCounts(census);
        }
        return operationCounts;
    }

    /** The census of the parts of all traces, whatever the query. */
    public Census storedCensus() {
        return stored.census;
    }

    /** Whether the census counts whole traces, so that it needs no correction. */
    public boolean isScanned() {
        return basis != Basis.STORED;
    }

    /** Whether it was read from large blocks. */
    boolean isCostly() throws InterruptedException {
        return isScanned() && source.isLarge(selection);
    }

    /** Whether the query is rare, so that drawing its traces costs less than any scan. */
    public boolean isRare() {
        return basis == Basis.FOUND;
    }

    /** How many traces of the selection each trace in a kind of strata stands for. */
    public double weight(Kind kind) {
        return kind == Kind.ERROR ? weights.errors : weights.others;
    }

    double weight(Stratum stratum) {
        return stratum.kind() == Kind.ERROR && weights.complete.contains(stratum.errorOnly())
                ? 1
                : weight(stratum.kind());
    }

    /**
     * Whether the census has the traces of the selection and no others; if not, a sample tells
     * their number.
     */
    public boolean isCounted() {
        return isScanned() ? weights.hasAll : selection.isEverything();
    }

    /**
     * A sample with errors, in which a query that is not counted has as many traces as is cheap.
     */
    Sample matches() throws InterruptedException {
        if (matches == null) {
            matches =
                    draw(
                            sizes(TESTED_TRACES, TESTED_MEMBERS, 0),
                            Sample.Request.of(selection, DetailsHint.ERRORS));
        }
        return matches;
    }

    /**
     * The members to draw of each stratum: of all traces, of each error, and of each entry
     * operation. If the query names a service, the operations of that service stand in for all
     * traces.
     */
    public ToIntFunction<Stratum> sizes(int traces, int errors, int entries)
            throws InterruptedException {
        Predicate<Stratum> isSkipped = allocation()::skips;
        Predicate<String> isNamed = selection.namedService();
        Predicate<Stratum> isOwn = one -> !isCounted() && isNamed.test(one.service());
        long own = census.of(Kind.ENTRY).keySet().stream().filter(isOwn).count();
        boolean standIn = own > 0 && own <= Drawing.MAX_MEMBERS;
        int ofError = errors > 0 && isRare() ? TESTED_MEMBERS + EXAMINED_TRACES : errors;
        return stratum ->
                switch (stratum.kind()) {
                    case TRACE -> standIn ? traces / 4 : traces;
                    case ENTRY -> {
                        if (standIn) {
                            yield isOwn.test(stratum) ? traces / 4 : 0;
                        }
                        yield isSkipped.test(stratum) ? 0 : entries;
                    }
                    case ERROR -> isSkipped.test(stratum) ? 0 : ofError;
                    case REQUEST, DOUBTFUL, INNER, ORPHAN, UNANSWERED -> 0;
                };
    }

    /** About so many traces that have any of some operations, as far as these are entries. */
    ToIntFunction<Stratum> sizesOf(Collection<Operation> operations, int traces) {
        Map<Stratum, Long> counts =
                new HashMap<>(Maps.transformValues(census.of(Kind.ENTRY), Tally::count));
        counts.keySet()
                .removeIf(stratum -> operations.stream().noneMatch(one -> one.isOf(stratum)));
        if (counts.isEmpty()) {
            // A top span whose parent is missing may be no entry.
            return stratum -> stratum.equals(Stratum.TRACES) ? traces : 0;
        }
        long all = counts.values().stream().mapToLong(Long::longValue).sum();
        return stratum -> (int) Math.ceilDiv(traces * counts.getOrDefault(stratum, 0L), all);
    }

    /** All places have copies of the traces whose lot is at most this. */
    double uniformShare() {
        return isScanned()
                ? 1
                : census.traces().members().stream()
                        .mapToDouble(StratumMember::limit)
                        .min()
                        .orElse(0);
    }

    /** Whether some traces have a sampling threshold. */
    public boolean isWeighted() {
        return census.tallies().keySet().stream().anyMatch(one -> one.adjustedCount() > 1);
    }

    /**
     * Draws up to so many members of each stratum, and runs a search on them. The sample is smaller
     * if there are very many strata, or if its traces do not fit in memory.
     */
    public Sample draw(ToIntFunction<Stratum> sizes, Sample.Request request)
            throws InterruptedException {
        return new Drawing(this, request).draw(sizes);
    }

    /**
     * Counts a kind of strata in those of its traces of which some searches find a part, whether a
     * sample has them or not. Each is read from the blocks, so of many only those of the first
     * searches are.
     */
    public Population foundBy(List<Selection> searches, Kind kind) throws InterruptedException {
        Map<TraceId, StratumMember> found = new LinkedHashMap<>();
        for (Selection search : searches) {
            source.find(search, source.maxFound())
                    .forEach(one -> found.putIfAbsent(one.trace(), one));
        }
        List<StratumMember> wanted = source.mayMatch(List.copyOf(found.values()), selection);
        List<StratumMember> read = wanted.stream().limit(Drawing.MAX_LOOKUPS).toList();
        lacksLookups |= read.size() < wanted.size();

        return counted(censusOf(kind::equals, read), Basis.FOUND, Weights.NONE);
    }

    /** Whether its samples lack no error for the reason that the query selects it seldom. */
    public boolean hasAllErrors() {
        return isCounted() || (isRare() && weights.errors <= 1);
    }

    /** The given traces, from any sample, that the selection has. */
    Set<TraceId> among(Collection<StratumMember> members, Copies copies)
            throws InterruptedException {

        return source.search(selection.byLot(Optional.empty()), 1, members, copies).stream()
                .map(TraceMatch::traceId)
                .collect(Collectors.toSet());
    }

    /** What could not be read so far, and what the census could not tell apart. */
    public List<String> warnings() {
        List<String> warnings = new ArrayList<>(source.unreadable());
        if (isCrowded()
                || census.of(Kind.ERROR).keySet().stream()
                        .anyMatch(one -> one.operation().equals(Stratum.OTHER_OPERATIONS))) {
            warnings.add(
                    "There are thousands of different errors or operations, so rare ones may be"
                            + " missing. Choose a shorter time or one service to see more.");
        }
        if (weights.errors > 1 || lacksLookups) {
            warnings.add(
                    "Only a sample of the failed traces of this query was examined, so rare errors"
                            + " may be missing. Choose a shorter time to see all.");
        }
        if (isWeighted()) {
            warnings.add(
                    "These traces were sampled before they were stored. Counts and shares are"
                            + " estimates for all requests, weighted by the threshold in the trace"
                            + " state.");
        }
        return warnings;
    }

    /** Notes that the query may select a rare error by a part of its trace that was not read. */
    void lacksLookups() {
        lacksLookups = true;
    }

    /** Whether its samples leave out rare errors or operations, since there are thousands. */
    public boolean isCrowded() {
        return !(allocation == null ? Allocation.crowdedIn(this) : allocation.crowded()).isEmpty();
    }

    Allocation allocation() throws InterruptedException {
        if (allocation == null) {
            allocation = Allocation.of(this);
        }
        return allocation;
    }

    /** About what share of each stratum of errors the selection has. It reads no traces. */
    ToDoubleFunction<Stratum> sharesOfErrors() throws InterruptedException {
        if (isScanned() || isCounted()) {
            return _ -> 1;
        }
        Map<Stratum, List<StratumMember>> tested =
                Map.copyOf(
                        Maps.transformValues(
                                census.of(Kind.ERROR),
                                one -> one.members().stream().limit(SCREENED_MEMBERS).toList()));
        Set<StratumMember> matching =
                Set.copyOf(
                        source.mayMatch(
                                tested.values().stream().flatMap(List::stream).toList(),
                                selection));
        return error -> {
            List<StratumMember> some = tested.get(error);
            // The others may match, even if none of these does.
            double doubt = some.size() < census.tallies().get(error).count() ? 0.1 : 0;
            return ((double) some.stream().filter(matching::contains).count() + doubt)
                    / Math.max(1, some.size());
        };
    }

    /** The same traces, whose samples favour other errors than those that do most harm. */
    Population with(Allocation other) {
        Population same = counted(census, basis, weights);
        same.allocation = other;
        return same;
    }

    /** Where the members are read: a scan has chosen them without regard to the stored copies. */
    Copies copies() {
        return isScanned() ? Copies.FIRST : Copies.ONLY;
    }
}
