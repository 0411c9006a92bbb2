package io.tempo.querier.facts.run;

import com.google.common.collect.Lists;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.counts.CountTable;
import io.tempo.core.facts.ErrorsByBlock;
import io.tempo.core.facts.RouteSeries;
import io.tempo.core.facts.RouteSeriesAccumulator;
import io.tempo.core.facts.SummedFacts;
import io.tempo.core.facts.TimesByBlock;
import io.tempo.core.facts.TraceTimeHistogram;
import io.tempo.core.index.IndexStore;
import io.tempo.core.index.file.Cacheable;
import io.tempo.core.index.file.IndexFile;
import io.tempo.core.index.search.TimesPart;
import io.tempo.querier.facts.job.SumTask;
import io.tempo.querier.facts.job.SumsQuery;
import io.tempo.querier.index.IndexReads;

import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.LongConsumer;

/**
 * Reads and adds up the {@link SummedFacts} of day files for one job. A sum is used only if all its
 * blocks are in the job's scope, and no block counts twice. A file that is missing or damaged is
 * skipped. Not thread-safe.
 */
final class SummedFactsReader {
    /** These are in memory together, with a few megabytes each. */
    private static final int PAGES_AT_A_TIME = 8;

    private final IndexStore indexes;
    private final IndexReads reads;
    private final SumTask task;
    private final List<BlockMeta> blocks;
    private final Map<UUID, Integer> positions = new HashMap<>();
    private final BitSet summed = new BitSet();

    /** A page, and the positions of its blocks in the scope, by their numbers in the file. */
    private record Page(IndexFile file, int number, Map<Integer, Integer> positions) {}

    SummedFactsReader(IndexStore indexes, IndexReads reads, SumTask task, List<BlockMeta> blocks) {
        this.indexes = indexes;
        this.reads = reads;
        this.task = task;
        this.blocks = blocks;
        for (int position = 0; position < blocks.size(); position++) {
            positions.put(blocks.get(position).blockId(), position);
        }
    }

    /** Runs the job; {@code hold} is told the heap bytes of the sum so far. */
    SumTask.Result read(LongConsumer hold) throws InterruptedException {
        List<? extends Cacheable> terms =
                switch (task.query()) {
                    case SumsQuery.Counts query -> counts(query, hold);
                    case SumsQuery.Routes query -> routes(query, hold);
                    case SumsQuery.Errors query -> errors(query, hold);
                    case SumsQuery.Times _ -> times(hold);
                };
        return new SumTask.Result(task.query().section(), terms, summed);
    }

    private List<SummedFacts.Counts> counts(SumsQuery.Counts query, LongConsumer hold)
            throws InterruptedException {
        CountTable all = new CountTable(query.spec());
        read(
                query.section(),
                (sum, _) -> {
                    all.add(sum.table(), query.fromSecond(), query.toSecond());
                    hold.accept(all.memoryBytes());
                });
        return List.of(new SummedFacts.Counts(all));
    }

    private List<RouteSeries> routes(SumsQuery.Routes query, LongConsumer hold)
            throws InterruptedException {
        RouteSeriesAccumulator all =
                new RouteSeriesAccumulator(query.stepSeconds(), query.maxCells());
        read(
                query.section(),
                (sum, _) -> {
                    all.add(query.cut(sum));
                    hold.accept(all.memoryBytes());
                });
        return all.terms();
    }

    private List<ErrorsByBlock> errors(SumsQuery.Errors query, LongConsumer hold)
            throws InterruptedException {
        ErrorsByBlock all = new ErrorsByBlock(blocks.size());
        read(
                query.section(),
                (sum, page) -> {
                    all.add(sum, member -> page.positions.getOrDefault(member, -1));
                    hold.accept(all.memoryBytes());
                });
        return List.of(all);
    }

    private List<TimesByBlock> times(LongConsumer hold) throws InterruptedException {
        Map<Integer, TraceTimeHistogram> all = new HashMap<>();
        for (Optional<Map<Integer, TraceTimeHistogram>> ofFile :
                reads.each(task.files(), entry -> from(indexes.open(entry), this::timesIn))) {
            ofFile.ifPresent(some -> some.forEach(all::putIfAbsent));
        }
        all.keySet().forEach(summed::set);
        TimesByBlock times = new TimesByBlock(all);
        hold.accept(times.memoryBytes());
        return List.of(times);
    }

    /**
     * Unlike a sum, the times of a member stay usable when another has expired. Where a file lacks
     * them, as those of version 0.9 do, the ranges in which the member has spans stand in.
     */
    private Map<Integer, TraceTimeHistogram> timesIn(IndexFile file) throws IOException {
        Map<Integer, TraceTimeHistogram> byMember = new HashMap<>();
        int pages = SummedFacts.TIMES.membersByPage(file).size();
        for (int page = 0; page < pages; page++) {
            byMember.putAll(SummedFacts.TIMES.read(file, page).times());
        }
        Map<Integer, TraceTimeHistogram> byPosition = new HashMap<>();
        for (int number = 0; number < file.members().size(); number++) {
            IndexFile.Member member = file.members().get(number);
            Integer position = positions.get(member.block());
            if (position == null
                    || position >= task.wanted()
                    || file.memberOf(blocks.get(position)) != number) {
                continue;
            }
            Optional<TraceTimeHistogram> times =
                    byMember.containsKey(number)
                            ? Optional.of(byMember.get(number))
                            : TraceTimeHistogram.within(TimesPart.spanSecondsOf(file, member));
            times.ifPresent(own -> byPosition.put(position, own));
        }
        return byPosition;
    }

    private <T extends Cacheable> void read(SummedFacts<T> section, BiConsumer<T, Page> sums)
            throws InterruptedException {
        for (List<Page> some : Lists.partition(pagesOf(section), PAGES_AT_A_TIME)) {
            List<Optional<T>> read =
                    reads.each(
                            some, page -> from(page.file, file -> section.read(file, page.number)));
            for (int i = 0; i < some.size(); i++) {
                if (read.get(i).isPresent()) {
                    sums.accept(read.get(i).get(), some.get(i));
                    some.get(i).positions.values().forEach(summed::set);
                }
            }
        }
    }

    private List<Page> pagesOf(SummedFacts<?> section) throws InterruptedException {
        BitSet taken = new BitSet();
        List<Page> pages = new ArrayList<>();
        for (Optional<List<Page>> ofFile :
                reads.each(
                        task.files(),
                        entry -> from(indexes.open(entry), file -> livePages(section, file)))) {
            for (Page page : ofFile.orElse(List.of())) {
                Collection<Integer> own = page.positions.values();
                // Day files overlap while one replaces others.
                if (own.stream().anyMatch(position -> position < task.wanted())
                        && own.stream().noneMatch(taken::get)) {
                    own.forEach(taken::set);
                    pages.add(page);
                }
            }
        }
        return pages;
    }

    private List<Page> livePages(SummedFacts<?> section, IndexFile file) throws IOException {
        List<Page> pages = new ArrayList<>();
        List<BitSet> membersByPage = section.membersByPage(file);
        for (int number = 0; number < membersByPage.size(); number++) {
            Map<Integer, Integer> own = new HashMap<>();
            for (int member : membersByPage.get(number).stream().toArray()) {
                Integer position = positions.get(file.members().get(member).block());
                if (position != null && file.memberOf(blocks.get(position)) == member) {
                    own.put(member, position);
                }
            }
            if (own.size() == membersByPage.get(number).cardinality()) {
                pages.add(new Page(file, number, own));
            }
        }
        return pages;
    }

    /** Reports a damaged file, so that it is rebuilt. */
    private <T> T from(IndexFile file, IndexReads.Read<IndexFile, T> read) throws IOException {
        try {
            return read.apply(file);
        } catch (IOException e) {
            throw indexes.failed(file, e);
        }
    }
}
