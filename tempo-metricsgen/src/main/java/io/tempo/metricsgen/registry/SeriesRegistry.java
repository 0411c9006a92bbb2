package io.tempo.metricsgen.registry;

import io.tempo.core.columns.Utf8;
import io.tempo.core.memory.MemoryAccount;
import io.tempo.metricsgen.series.LegacyPrometheusNames;
import io.tempo.metricsgen.series.SampleSink;
import io.tempo.metricsgen.series.SymbolTable;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.stream.IntStream;

/**
 * All series of one tenant.
 *
 * <p>{@link #collect} writes them with up to five timestamps. The final values of a retired group,
 * its stale markers, and the initial zeros of new counters are placed right after the previous
 * collection, where no other samples exist. Without the zero, {@code rate()} would miss a counter's
 * first sample. With this order, a series may end and start again between two collections.
 */
public final class SeriesRegistry implements AutoCloseable {

    /** How often the demand estimates are restarted. */
    private static final long ESTIMATE_MILLIS = 5 * 60_000;

    /** Growth of the symbol table, in bytes, that is too small to look for unused texts. */
    private static final int TEXTS_NOT_WORTH_IT = 1 << 12;

    /**
     * Heap bytes of a tenant's registry and processors, without texts, series and waiting spans.
     */
    public static final int TENANT_BYTES = 10 << 10;

    /**
     * The only tenant may take seven eighths of the budget for series; the rest is for waiting
     * spans.
     */
    private static final int SINGLE_TENANT_RATIO = 7;

    /** Label sets per call of {@link Scan#advance}. */
    private static final int SETS_PER_STEP = 64;

    /** While texts are refused, unused ones are looked for this often. */
    private static final long TIDY_MILLIS = 1_000;

    private final SymbolTable texts = new SymbolTable();

    /** Stands for a text that there was no memory for. Label sets with it overflow. */
    private final int noRoom;

    private final LongPredicate textsMayGrow = this::reserveTexts;
    private boolean textsRefused;
    private long tidiedMillis;
    private final BitSet constants = new BitSet();

    /**
     * Label names that an attribute cannot have: those of the common labels, and the metric name.
     */
    private final BitSet reservedNames = new BitSet();

    private final RegistrySettings settings;
    private final MemoryAccount memory;
    private final SeriesLabels labels;
    private final int[] overflowLabels;
    private final LabelLimiter labelLimiter;
    private final List<SeriesGroup> groups = new ArrayList<>();
    private final List<SeriesGroup> ended = new ArrayList<>();
    private final List<Scan> scans = new ArrayList<>();
    private final HyperLogLog wanted = new HyperLogLog();
    private final HyperLogLog wouldBe = new HyperLogLog();

    /** The estimate of the previous period. */
    private long wouldBeBefore;

    private final long startMillis;
    private RegistryLimits limits = RegistryLimits.NONE;
    private long nowMillis;
    private int nowSeconds;

    /** The timestamp of the last collected samples. */
    private long lastMoment;

    private long estimatedMillis;

    /** Unused texts are freed when the symbol table exceeds this size. */
    private long textBytesToTidy;

    /** Bytes reserved from the budget. */
    private long memoryTaken;

    private long textBytesTaken;
    private long reservedBytes;
    private byte[] scratch = new byte[256];

    private long activeSeries;
    private long entities;
    private long seriesAdded;
    private long seriesRemoved;
    private long entitiesAdded;
    private long entitiesRemoved;
    private long seriesLimited;
    private long entitiesLimited;
    private long memoryLimited;

    /**
     * @param memory the memory for all tenants' series
     * @param nowMillis unix milliseconds
     */
    public SeriesRegistry(RegistrySettings settings, MemoryAccount memory, long nowMillis) {
        this.settings = settings;
        this.memory = memory;
        this.startMillis = nowMillis;
        this.nowMillis = nowMillis;
        this.lastMoment = nowMillis;
        this.estimatedMillis = nowMillis;
        int name = constant("__name__");
        int le = constant("le");
        labels = new SeriesLabels(texts, name, le, sorted(settings.commonLabels()));
        reservedNames.set(name);
        for (String common : settings.commonLabels().keySet()) {
            reservedNames.set(constant(common));
            reservedNames.set(constant(LegacyPrometheusNames.label(common)));
        }
        overflowLabels = new int[] {constant("metric_overflow"), constant("true")};
        noRoom = constant(LabelLimiter.OVERFLOW);
        labelLimiter = new LabelLimiter(noRoom);
        textBytesToTidy = texts.memoryBytes() * 2 + TEXTS_NOT_WORTH_IT;
        countMemory();
    }

    private int[] sorted(Map<String, String> common) {
        TreeMap<String, String> byName = new TreeMap<>(common);
        byName.values().removeIf(String::isEmpty);
        int[] pairs = new int[byName.size() * 2];
        int at = 0;
        for (Map.Entry<String, String> label : byName.entrySet()) {
            pairs[at++] = constant(label.getKey());
            pairs[at++] = constant(label.getValue());
        }
        return pairs;
    }

    // ---- texts ----

    /** Names and values of labels. */
    public SymbolTable texts() {
        return texts;
    }

    /** Interns a text permanently, and returns its number. */
    public int constant(String text) {
        int number = texts.intern(text);
        constants.set(number);
        return number;
    }

    /** A label name, cut at {@code max_label_name_length}. */
    public String labelName(String ascii) {
        return ascii.substring(0, cutLength(ascii.length(), settings.maxNameBytes()));
    }

    /** The number of a label name, cut at {@code max_label_name_length}. */
    public int labelName(byte[] ascii, int length) {
        return intern(ascii, 0, cutLength(length, settings.maxNameBytes()));
    }

    /** How many of a text's first bytes decide what it is cut to, as a label's name or value. */
    public int significantBytes() {
        return settings.maxNameBytes() == 0 || settings.maxValueBytes() == 0
                ? Integer.MAX_VALUE
                : (int)
                        Math.min(
                                Integer.MAX_VALUE,
                                4L * Math.max(settings.maxNameBytes(), settings.maxValueBytes()));
    }

    private int intern(byte[] bytes, int offset, int length) {
        int number = texts.intern(bytes, offset, length, textsMayGrow);
        return number < 0 ? noRoom : number;
    }

    private boolean reserveTexts(long bytes) {
        if (!memory.tryAcquireShare(bytes, textBytesTaken, shareRatio())) {
            textsRefused = true;
            return false;
        }
        memoryTaken += bytes;
        textBytesTaken += bytes;
        return true;
    }

    private int shareRatio() {
        return settings.multitenant() ? 1 : SINGLE_TENANT_RATIO;
    }

    /** Whether there was memory for all texts of a label set. */
    boolean hasTexts(int[] pairs, int length) {
        for (int p = 0; p < length; p++) {
            if (pairs[p] == noRoom) {
                memoryLimited++;
                return false;
            }
        }
        return true;
    }

    private static int cutLength(int length, int most) {
        return most > 0 ? Math.min(length, most) : length;
    }

    /** The number of a label's value; a value that is too long is cut at a character. */
    public int value(byte[] bytes, int offset, int length) {
        return intern(bytes, offset, cut(bytes, offset, length, settings.maxValueBytes()));
    }

    private static int cut(byte[] bytes, int offset, int length, int most) {
        if (most == 0 || length <= most) {
            return length;
        }
        int end = offset + most;
        while (end > offset && (bytes[end] & 0xC0) == 0x80) {
            end--;
        }
        return end - offset;
    }

    /**
     * Frees texts that no series has any more, if there may be many.
     *
     * @param others marks the numbers of texts that are used elsewhere
     */
    public void tidyTexts(Consumer<BitSet> others) {
        long textBytes = texts.memoryBytes();
        boolean isShort = textsRefused && nowMillis - tidiedMillis >= TIDY_MILLIS;
        if (textBytes <= textBytesToTidy && !isShort) {
            // Texts of refused label sets take memory too, until they are freed.
            charge(memoryTaken + textBytes - textBytesTaken);
            textBytesTaken = textBytes;
            return;
        }
        BitSet used = (BitSet) constants.clone();
        for (SeriesGroup group : groups) {
            mark(group, used);
        }
        for (SeriesGroup group : ended) {
            mark(group, used);
        }
        others.accept(used);
        texts.keepOnly(used);
        textsRefused = false;
        tidiedMillis = nowMillis;
        textBytesToTidy = texts.memoryBytes() * 2 + TEXTS_NOT_WORTH_IT;
        countLabelsAnew();
        countMemory();
    }

    private static void mark(SeriesGroup group, BitSet used) {
        LabelSets sets = group.sets();
        int[] pairs = sets.pairs();
        for (int p = sets.start(0); p < sets.end(sets.count() - 1); p++) {
            used.set(pairs[p]);
        }
    }

    boolean isText(int[] pairs, int length) {
        for (int p = 1; p < length; p += 2) {
            int bytes = texts.length(pairs[p]);
            if (scratch.length < bytes) {
                scratch = new byte[bytes * 2];
            }
            texts.copy(pairs[p], scratch, 0);
            if (!Utf8.isValid(scratch, 0, bytes)) {
                return false;
            }
        }
        return true;
    }

    // ---- groups ----

    /**
     * Creates a group of metrics that share their label sets.
     *
     * @param labelsLimited whether the number of values of its labels is limited
     */
    public SeriesGroup group(boolean labelsLimited) {
        SeriesGroup group = new SeriesGroup(this, labelsLimited);
        groups.add(group);
        return group;
    }

    /** Retires a group: its series end with the next collection. */
    public void end(SeriesGroup group) {
        groups.remove(group);
        ended.add(group);
        removed(group.seriesCount(), group.setCount());
        countLabelsAnew();
    }

    // ---- limits ----

    /** Sets the limits. Existing series are kept. */
    public void limits(RegistryLimits now) {
        boolean count = now.valuesPerLabel() > 0 && limits.valuesPerLabel() == 0;
        limits = now;
        if (count) {
            countLabelsAnew();
        }
    }

    /** Whether a new label set may have series. */
    boolean admit(int[] pairs, int length, int series, int bytes) {
        wanted.add(LabelSets.longHash(pairs, 0, length));
        if (limits.entities() > 0 && entities >= limits.entities()) {
            entitiesLimited++;
            return false;
        }
        if (!isRoomFor(series)) {
            return false;
        }
        long textBytes = texts.memoryBytes();
        long more = bytes + textBytes - textBytesTaken;
        if (!memory.tryAcquireShare(more, memoryTaken - reservedBytes, shareRatio())) {
            memoryLimited++;
            return false;
        }
        memoryTaken += more;
        textBytesTaken = textBytes;
        added(series);
        return true;
    }

    /** The bytes of the budget of all tenants. */
    public long memoryLimit() {
        return memory.limit();
    }

    /**
     * How many bytes {@link #tryReserve} could take now.
     *
     * @param leavingHalf whether as much has to stay free as is reserved then, for series and for
     *     other tenants
     */
    public long reservable(boolean leavingHalf) {
        long free = memory.limit() - memory.used();
        return leavingHalf ? (free - reservedBytes) / 2 : free;
    }

    /**
     * Reserves memory for the state of a processor, such as waiting spans. It is not subject to the
     * share for series, so that too many series do not also break the existing edges.
     *
     * @return false if the budget is used up
     */
    public boolean tryReserve(long bytes) {
        if (!memory.tryAcquire(bytes)) {
            return false;
        }
        reservedBytes += bytes;
        memoryTaken += bytes;
        return true;
    }

    /** Releases memory from {@link #tryReserve}. */
    public void release(long bytes) {
        reservedBytes -= bytes;
        charge(memoryTaken - bytes);
    }

    /**
     * Removes labels with reserved names. Sets that differ only in them must be one set, or the
     * common labels would make their series duplicates.
     *
     * @return a new array, or null if there are none
     */
    int[] withoutReservedLabels(int[] pairs, int length) {
        int kept = 0;
        for (int p = 0; p < length; p += 2) {
            kept += reservedNames.get(pairs[p]) ? 0 : 2;
        }
        if (kept == length) {
            return null;
        }
        int[] rest = new int[kept];
        for (int p = 0, at = 0; p < length; p += 2) {
            if (!reservedNames.get(pairs[p])) {
                rest[at++] = pairs[p];
                rest[at++] = pairs[p + 1];
            }
        }
        return rest;
    }

    /** Whether a label set may have more series than before. */
    boolean admitMore(int series) {
        if (!isRoomFor(series)) {
            return false;
        }
        activeSeries += series;
        seriesAdded += series;
        return true;
    }

    private boolean isRoomFor(int series) {
        if (limits.activeSeries() > 0 && activeSeries + series > limits.activeSeries()) {
            seriesLimited++;
            return false;
        }
        return true;
    }

    /** Accounts for a new label set. */
    void added(int series) {
        activeSeries += series;
        seriesAdded += series;
        entities++;
        entitiesAdded++;
    }

    private void removed(long series, long sets) {
        activeSeries -= series;
        seriesRemoved += series;
        entities -= sets;
        entitiesRemoved += sets;
    }

    int[] overflowLabels() {
        return overflowLabels;
    }

    int[] limitLabels(int[] pairs, int length) {
        return limits.valuesPerLabel() == 0
                ? pairs
                : labelLimiter.limit(pairs, length, limits.valuesPerLabel());
    }

    void labelsAdded(int[] pairs, int length) {
        if (limits.valuesPerLabel() > 0) {
            labelLimiter.add(pairs, 0, length);
        }
    }

    private void countLabelsAnew() {
        if (limits.valuesPerLabel() == 0) {
            return;
        }
        labelLimiter.clear();
        for (SeriesGroup group : groups) {
            LabelSets sets = group.sets();
            for (int set = 0; group.areLabelsLimited() && set < sets.count(); set++) {
                labelLimiter.add(sets.pairs(), sets.start(set), sets.end(set));
            }
        }
    }

    private void countMemory() {
        long bytes = texts.memoryBytes();
        textBytesTaken = bytes;
        for (SeriesGroup group : groups) {
            bytes += group.bytes();
        }
        for (SeriesGroup group : ended) {
            bytes += group.bytes();
        }
        charge(bytes + TENANT_BYTES + reservedBytes);
    }

    /** Records memory that is in use already, also beyond the budget. */
    private void charge(long total) {
        if (total != memoryTaken) {
            memory.release(memoryTaken - total);
            memoryTaken = total;
        }
    }

    // ---- time ----

    /** Advances the clock, in unix milliseconds. It never goes back. */
    public void now(long millis) {
        if (millis > nowMillis) {
            nowMillis = millis;
            nowSeconds = (int) ((millis - startMillis) / 1000);
        }
    }

    /** Returns the registry's current time, in Unix milliseconds. */
    public long nowMillis() {
        return nowMillis;
    }

    int nowSeconds() {
        return nowSeconds;
    }

    // ---- collection ----

    /** Writes all series to a sink, and removes those that have ended. */
    public void collect(SampleSink sink) {
        long moment = lastMoment + 1;
        if (!ended.isEmpty()) {
            moment = zerosOfNewCounters(ended, sink, moment);
            sink.begin(moment++);
            ended.forEach(group -> group.collect(sink, labels, Integer.MIN_VALUE, lastMoment));
            sink.end();
            sink.begin(moment++);
            ended.forEach(group -> group.end(sink, labels));
            sink.end();
        }
        moment = zerosOfNewCounters(groups, sink, moment);
        long now = Math.max(moment, nowMillis);
        int staleBefore = staleBefore();
        sink.begin(now);
        groups.forEach(group -> group.collect(sink, labels, staleBefore, lastMoment));
        sink.end();
        forget(staleBefore);
        lastMoment = now;
    }

    /** Returns the next timestamp. */
    private long zerosOfNewCounters(List<SeriesGroup> of, SampleSink sink, long moment) {
        if (of.stream().noneMatch(SeriesGroup::hasNewCounters)) {
            return moment;
        }
        sink.begin(moment);
        of.forEach(group -> group.zerosOfNewCounters(sink, labels));
        sink.end();
        return moment + 1;
    }

    /** Replaces {@link #collect} when there is no sink. */
    public void skipCollection() {
        groups.forEach(SeriesGroup::skipCollection);
        forget(staleBefore());
        lastMoment = nowMillis;
    }

    /**
     * Starts a scan of the current series, without an effect on the next collection.
     *
     * @param fromZero whether new counters are zero until the second collection. A scraper that
     *     computes rates would otherwise miss a counter's first increase
     */
    public Scan scan(SampleSink sink, boolean fromZero) {
        Scan scan = new Scan(sink, fromZero);
        scans.add(scan);
        sink.begin(nowMillis);
        return scan;
    }

    /**
     * A position in the registry's series. The registry may change between two steps: each series
     * that exists throughout is written exactly once.
     */
    public final class Scan implements AutoCloseable {

        private final SampleSink sink;
        private final boolean fromZero;
        private final Deque<MetricColumn> columns = new ArrayDeque<>();
        private int set;
        private boolean familyBegun;

        private Scan(SampleSink sink, boolean fromZero) {
            this.sink = sink;
            this.fromZero = fromZero;
            groups.forEach(group -> columns.addAll(group.columns()));
        }

        /** Writes a few label sets of one metric; false after the last. */
        public boolean advance() {
            MetricColumn column = columns.peek();
            if (column == null) {
                sink.end();
                return false;
            }
            int count = groups.contains(column.group) ? column.group.setCount() : 0;
            int staleBefore = staleBefore();
            for (int end = Math.min(count, set + SETS_PER_STEP); set < end; set++) {
                if (column.isPresent(set) && !column.group.isStale(set, staleBefore)) {
                    familyBegun = familyBegun || column.begin(sink);
                    column.show(sink, labels, set, fromZero);
                }
            }
            if (set >= count) {
                columns.remove();
                set = 0;
                familyBegun = false;
            }
            return true;
        }

        /** Moves the position, as the stale sets of a group are about to be removed. */
        private void beforeRemoval(SeriesGroup group, int staleBefore) {
            if (!columns.isEmpty() && columns.peek().group == group) {
                set =
                        (int)
                                IntStream.range(0, set)
                                        .filter(s -> !group.isStale(s, staleBefore))
                                        .count();
            }
        }

        @Override
        public void close() {
            scans.remove(this);
        }
    }

    /**
     * A series ends only after its last value has been collected, however short the stale duration.
     */
    private int staleBefore() {
        long last = Math.min(nowMillis - settings.staleMillis(), lastMoment);
        return (int) ((last - startMillis) / 1000);
    }

    private void forget(int staleBefore) {
        boolean changed = !ended.isEmpty();
        ended.clear();
        for (SeriesGroup group : groups) {
            long series = group.seriesCount();
            long sets = group.setCount();
            scans.forEach(scan -> scan.beforeRemoval(group, staleBefore));
            if (group.removeStale(staleBefore)) {
                removed(series - group.seriesCount(), sets - group.setCount());
                changed = true;
                if (group.setCount() < sets / 2) {
                    textBytesToTidy = TEXTS_NOT_WORTH_IT;
                }
            }
        }
        if (changed) {
            countLabelsAnew();
            countMemory();
        }
        if (nowMillis - estimatedMillis >= ESTIMATE_MILLIS) {
            wouldBeBefore = wouldBe.estimate();
            wouldBe.clear();
        }
        if (changed || nowMillis - estimatedMillis >= ESTIMATE_MILLIS) {
            estimatedMillis = nowMillis;
            wanted.clear();
            for (SeriesGroup group : groups) {
                LabelSets sets = group.sets();
                for (int set = 0; set < sets.count(); set++) {
                    wanted.add(LabelSets.longHash(sets.pairs(), sets.start(set), sets.end(set)));
                }
            }
        }
    }

    // ---- status ----

    /** Whether there are no series and no pending stale markers. */
    public boolean isEmpty() {
        return ended.isEmpty() && groups.stream().allMatch(group -> group.setCount() == 0);
    }

    /** How many updates have gone to an overflow series for lack of memory. */
    public long memoryLimited() {
        return memoryLimited;
    }

    /** The totals so far. */
    public RegistryCounts counts() {
        boolean limited = seriesLimited + entitiesLimited + memoryLimited > 0;
        long entitiesWanted = limited ? Math.max(entities, wanted.estimate()) : entities;
        long seriesWanted = entities == 0 ? 0 : activeSeries * entitiesWanted / entities;
        return new RegistryCounts(
                activeSeries,
                entities,
                seriesAdded,
                seriesRemoved,
                entitiesAdded,
                entitiesRemoved,
                seriesLimited,
                entitiesLimited,
                memoryLimited,
                seriesWanted,
                entitiesWanted,
                entities == 0 ? 0 : activeSeries * entitiesWouldBe() / entities);
    }

    /** How many series each metric has, by its name. */
    public Map<String, Long> seriesByMetric() {
        Map<String, Long> series = new TreeMap<>();
        groups.forEach(group -> group.countByMetric(series));
        return series;
    }

    /** Counts a label set for the dry-run estimate, without creating series. */
    public void wouldBe(int[] pairs, int length) {
        wouldBe.add(LabelSets.longHash(pairs, 0, length));
    }

    private long entitiesWouldBe() {
        return Math.max(wouldBeBefore, wouldBe.estimate());
    }

    /** The statistics of each label by name, while label values are limited. */
    public Map<String, LabelCounts> labelCounts() {
        Map<String, LabelCounts> counts = new TreeMap<>();
        labelLimiter
                .labels()
                .forEach((name, label) ->
                        counts.put(
                                texts.text(name),
                                new LabelCounts(label.replaced(), label.wanted())));
        return counts;
    }

    /**
     * The cardinality counts of one label.
     *
     * @param limited how many times a value was replaced by the overflow value
     * @param wanted the estimated number of distinct values without a limit
     */
    public record LabelCounts(long limited, long wanted) {}

    /** Releases the memory. */
    @Override
    public void close() {
        charge(0);
    }
}
