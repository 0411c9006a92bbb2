package io.tempo.core.facts;

import com.google.common.math.LongMath;

import io.tempo.core.counts.CountSpec;
import io.tempo.core.counts.CountTable;
import io.tempo.core.index.file.IndexFile;
import io.tempo.core.index.file.IndexWriter;
import io.tempo.core.index.file.PageOutput;
import io.tempo.core.index.file.StoredPage;

import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Writes the {@link SummedFacts} of a day file, in one pass with two reads for each member. A page
 * is closed when its sum has used up its memory, so the number of members is not limited.
 */
final class SummedFactsWriter {
    /**
     * A section may take this share of its blocks' bytes, plus {@link #FREE_BYTES}. Beyond that,
     * pages are left out: small blocks have sparse series, whose sums would nearly double them.
     */
    private static final double SHARE_OF_BLOCKS = 0.004;

    /**
     * The share for the finer route series. They are the largest, and only shorter ranges need
     * them.
     */
    private static final double SHARE_OF_FINE_ROUTES = 0.0008;

    private static final long FREE_BYTES = 16 << 10;

    /** The heap for the sum of one page. With route series, the page then has about 2 MB. */
    private static final long MAX_SUM_BYTES = 12 << 20;

    /** The heap of a cell while route series are added up. */
    private static final int CELL_BYTES = 72;

    /**
     * How far the estimated size of a page must exceed its room for the page to be left out without
     * being computed. A cell of a longer step has larger numbers, but a more predictable position,
     * so it may compress better than the block's own.
     */
    private static final int ESTIMATE_MARGIN = 2;

    private SummedFactsWriter() {}

    /**
     * The limits of the page that a member is added to.
     *
     * @param sumBytes the heap beyond which the page is closed
     * @param bytesNow the stored size that it may have if it is closed after this member
     * @param bytesAtEnd the same if it is closed after the last member
     */
    private record Room(long sumBytes, double bytesNow, double bytesAtEnd) {}

    /** The sum of the members of one page. */
    private interface Sum {
        void add(int member, CountTable counts, RouteSeries routes);

        /**
         * Empties this sum and returns true if a page with the given member would be far too large
         * to be stored.
         */
        default boolean discardIfTooLarge(IndexFile block, RouteSeries routes, Room room) {
            return false;
        }

        boolean fits(long bytes);

        /** Returns the page, and starts an empty sum. */
        byte[] finish();
    }

    /** Writes all sections; together they take at most {@code maxBytes}. */
    static void write(List<IndexFile> blocks, IndexWriter out, long memoryBytes, long maxBytes)
            throws IOException {
        long maxFileBytes = LongMath.saturatedAdd(out.size(), maxBytes);
        List<Section> sections = new ArrayList<>();
        // A member's times take at most about 100 bytes, so they need no share.
        sections.add(new Section(SummedFacts.TIMES, new TimeSum(), 1, out));
        sections.add(
                new Section(SummedFacts.ERRORS, new ErrorSum(blocks.size()), SHARE_OF_BLOCKS, out));
        for (CountSpec spec : List.of(SummedFacts.REQUEST_SPEC, SummedFacts.SPAN_SPEC)) {
            sections.add(
                    new Section(
                            SummedFacts.counts(spec), new CountSum(spec), SHARE_OF_BLOCKS, out));
        }
        for (int step : SummedFacts.ROUTE_STEPS.reversed()) {
            double share =
                    step == SummedFacts.ROUTE_STEPS.getLast()
                            ? SHARE_OF_BLOCKS
                            : SHARE_OF_FINE_ROUTES;
            sections.add(new Section(SummedFacts.routes(step), new SeriesSum(step), share, out));
        }
        long sumBytes = Math.min(MAX_SUM_BYTES, memoryBytes / sections.size());
        long laterBytes =
                blocks.stream()
                        .filter(FactsPart::isIn)
                        .mapToLong(SummedFactsWriter::dataBytes)
                        .sum();
        for (int member = 0; member < blocks.size(); member++) {
            out.checkCancelled();
            IndexFile block = blocks.get(member);
            if (!FactsPart.isIn(block)) {
                continue;
            }
            CountTable counts = FactsPart.sums(block);
            RouteSeries routes = FactsPart.routes(block);
            laterBytes -= dataBytes(block);
            for (Section section : sections) {
                section.spareBytes += section.share * (double) dataBytes(block);
                double bytesAtEnd = section.spareBytes + section.share * (double) laterBytes;
                Room room = new Room(sumBytes, section.spareBytes, bytesAtEnd);
                if (section.sum.discardIfTooLarge(block, routes, room)) {
                    section.members.clear();
                    continue;
                }
                section.sum.add(member, counts, routes);
                section.members.set(member);
                if (!section.sum.fits(sumBytes)) {
                    section.endPage(maxFileBytes);
                }
            }
        }
        for (Section section : sections) {
            section.finish(maxFileBytes);
        }
    }

    private static long dataBytes(IndexFile block) {
        return block.members().getFirst().dataBytes();
    }

    private static final class Section {
        final SummedFacts<?> name;
        final Sum sum;
        final double share;
        final IndexWriter out;
        final PageOutput directory = new PageOutput();
        final BitSet members = new BitSet();
        double spareBytes = FREE_BYTES;

        Section(SummedFacts<?> name, Sum sum, double share, IndexWriter out) {
            this.share = share;
            this.name = name;
            this.sum = sum;
            this.out = out;
        }

        void endPage(long maxFileBytes) throws IOException {
            byte[] page = sum.finish();
            int bytes = StoredPage.of(page).length();
            if (bytes <= spareBytes && out.size() + bytes <= maxFileBytes) {
                spareBytes -= bytes;
                out.page(name.section(), page);
                directory.writeBits(members);
            }
            members.clear();
        }

        void finish(long maxFileBytes) throws IOException {
            if (!members.isEmpty()) {
                endPage(maxFileBytes);
            }
            if (directory.size() > 0) {
                out.headPage(name.directory(), directory.toByteArray());
            }
        }
    }

    private static final class TimeSum implements Sum {
        /** The most heap for the times of a member. */
        private static final long MEMBER_BYTES = 400;

        private final Map<Integer, TraceTimeHistogram> times = new HashMap<>();

        @Override
        public void add(int member, CountTable counts, RouteSeries routes) {
            TraceTimeHistogram.of(counts).ifPresent(own -> times.put(member, own));
        }

        @Override
        public boolean fits(long bytes) {
            return MEMBER_BYTES * times.size() <= bytes;
        }

        @Override
        public byte[] finish() {
            byte[] page = new TimesByBlock(times).toBytes();
            times.clear();
            return page;
        }
    }

    private static final class ErrorSum implements Sum {
        private final int members;
        private ErrorsByBlock sum;

        ErrorSum(int members) {
            this.members = members;
            sum = new ErrorsByBlock(members);
        }

        @Override
        public void add(int member, CountTable counts, RouteSeries routes) {
            sum.add(member, counts);
        }

        @Override
        public boolean fits(long bytes) {
            return sum.memoryBytes() <= bytes;
        }

        @Override
        public byte[] finish() {
            byte[] page = sum.toBytes();
            sum = new ErrorsByBlock(members);
            return page;
        }
    }

    private static final class CountSum implements Sum {
        private CountTable sum;

        CountSum(CountSpec spec) {
            sum = new CountTable(spec);
        }

        @Override
        public void add(int member, CountTable counts, RouteSeries routes) {
            sum.add(counts);
        }

        @Override
        public boolean fits(long bytes) {
            return sum.memoryBytes() <= bytes;
        }

        @Override
        public byte[] finish() {
            byte[] page = sum.toBytes();
            sum = new CountTable(sum.spec());
            return page;
        }
    }

    private static final class SeriesSum implements Sum {
        private final int stepSeconds;
        private RouteSum sum;

        SeriesSum(int stepSeconds) {
            this.stepSeconds = stepSeconds;
            sum = new RouteSum(stepSeconds);
        }

        @Override
        public void add(int member, CountTable counts, RouteSeries routes) {
            sum.add(routes);
        }

        /** The page has at least the member's cells, at about their size in its own index. */
        @Override
        public boolean discardIfTooLarge(IndexFile block, RouteSeries routes, Room room) {
            double ownBytes = FactsPart.routesBytes(block);
            if (ownBytes <= ESTIMATE_MARGIN * room.bytesNow) {
                return false;
            }
            int cells = routes.cellCountIn(stepSeconds);
            double estimate = ownBytes * cells / Math.max(1, routes.cellCount());
            boolean isLast =
                    !RouteSeries.fits(routes.keys().size(), cells, maxCells(room.sumBytes));
            if (estimate <= ESTIMATE_MARGIN * (isLast ? room.bytesNow : room.bytesAtEnd)) {
                return false;
            }
            sum = new RouteSum(stepSeconds);
            return true;
        }

        private static int maxCells(long bytes) {
            return (int) (bytes / CELL_BYTES);
        }

        @Override
        public boolean fits(long bytes) {
            return sum.fits(maxCells(bytes));
        }

        @Override
        public byte[] finish() {
            byte[] page = SummedFacts.toBytes(sum.build());
            sum = new RouteSum(stepSeconds);
            return page;
        }
    }
}
