package io.tempo.core.facts;

import io.tempo.core.counts.CountKey.Kind;
import io.tempo.core.counts.CountSpec;
import io.tempo.core.counts.CountTable;
import io.tempo.core.index.file.Cacheable;
import io.tempo.core.index.file.IndexFile;
import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.PageOutput;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;

/**
 * One section of a day file with sums of what its members' {@link FactsPart} has counted. Each page
 * is the sum of some members. A member can be missing from all pages, and must then be asked
 * itself. {@link SummedFactsWriter} writes the sections. Immutable.
 *
 * @param <T> the content of a page
 */
public final class SummedFacts<T extends Cacheable> {
    /** The traces, requests and errors by minute. */
    public static final CountSpec REQUEST_SPEC = specOf(60, Kind.TRACE, Kind.REQUEST, Kind.ERROR);

    /** The spans by operation. There are far more operations than errors, hence longer steps. */
    public static final CountSpec SPAN_SPEC = specOf(300, Kind.ENTRY, Kind.INNER);

    /** The steps in which route series are summed, in seconds. Each divides the next. */
    public static final List<Integer> ROUTE_STEPS = List.of(RouteSeries.STEP_SECONDS, 60, 600);

    /** The errors of each member, by its number in the file. */
    public static final SummedFacts<ErrorsByBlock> ERRORS =
            new SummedFacts<>(
                    "errors",
                    ErrorsByBlock.class,
                    ErrorsByBlock::toBytes,
                    ErrorsByBlock::fromBytes);

    /** The times of each member's traces, by its number in the file. */
    public static final SummedFacts<TimesByBlock> TIMES =
            new SummedFacts<>(
                    "times", TimesByBlock.class, TimesByBlock::toBytes, TimesByBlock::fromBytes);

    private final String name;
    private final Class<T> type;
    private final Function<T, byte[]> encoder;
    private final IndexFile.PageDecoder<T> decoder;

    /** A page of counts. The table is shared, and must not be modified. */
    public record Counts(CountTable table) implements Cacheable {
        @Override
        public long memoryBytes() {
            return table.memoryBytes();
        }
    }

    private SummedFacts(
            String name,
            Class<T> type,
            Function<T, byte[]> encoder,
            IndexFile.PageDecoder<T> decoder) {
        this.encoder = encoder;
        this.name = name;
        this.type = type;
        this.decoder = decoder;
    }

    private static CountSpec specOf(long stepSeconds, Kind... kinds) {
        return new CountSpec(0, CountSpec.MAX_SECOND, stepSeconds, Set.of(kinds));
    }

    /** Returns the section with the counts of {@link #REQUEST_SPEC} or {@link #SPAN_SPEC}. */
    public static SummedFacts<Counts> counts(CountSpec spec) {
        return new SummedFacts<>(
                spec.equals(REQUEST_SPEC) ? "requests" : "spans",
                Counts.class,
                counts -> counts.table.toBytes(),
                page -> new Counts(CountTable.fromBytes(page)));
    }

    /** Returns the section with the coarsest route series that add up to the given steps. */
    public static SummedFacts<RouteSeries> routes(int stepSeconds) {
        int stored =
                ROUTE_STEPS.reversed().stream()
                        .filter(step -> stepSeconds % step == 0)
                        .findFirst()
                        .orElseThrow();
        return new SummedFacts<>(
                "routes-" + stored + "s",
                RouteSeries.class,
                SummedFacts::toBytes,
                page -> RouteSeries.read(new PageInput(page)));
    }

    static byte[] toBytes(RouteSeries series) {
        PageOutput page = new PageOutput();
        series.write(page);
        return page.toByteArray();
    }

    /**
     * Returns a sum as the type of this section's pages.
     *
     * @throws ClassCastException if it is of another section
     */
    public T cast(Cacheable sum) {
        return type.cast(sum);
    }

    /** Returns the bytes of a page with a sum, which must be of this section. */
    public byte[] encode(Cacheable sum) {
        return encoder.apply(cast(sum));
    }

    /**
     * Reads what {@link #encode} has returned.
     *
     * @throws IOException if the bytes are damaged
     */
    public T decode(byte[] page) throws IOException {
        return decoder.decode(ByteBuffer.wrap(page).order(ByteOrder.LITTLE_ENDIAN));
    }

    /** The version changes with those of the sections of {@link FactsPart} that are summed. */
    String section() {
        return "summed-" + name + ".1";
    }

    /** The section whose only page lists the members of each page of {@link #section}. */
    String directory() {
        return "summed-" + name + "-members.1";
    }

    /**
     * Returns the numbers of the members that each page sums; nothing if the file lacks this
     * section.
     *
     * @throws IOException if the file is missing or damaged
     */
    public List<BitSet> membersByPage(IndexFile file) throws IOException {
        if (file.pageCount(directory()) == 0) {
            return List.of();
        }
        return file.decode(
                directory(),
                0,
                page -> {
                    PageInput in = new PageInput(page);
                    List<BitSet> pages = new ArrayList<>();
                    while (pages.size() < file.pageCount(section())) {
                        pages.add(in.readBits());
                        if (pages.getLast().length() > file.members().size()) {
                            throw new IOException(
                                    "summed counts refer to a block that the day file does not"
                                            + " list");
                        }
                    }
                    return pages;
                });
    }

    /**
     * Reads a page through the index cache.
     *
     * @throws IOException if the file is missing or damaged
     */
    public T read(IndexFile file, int page) throws IOException {
        return file.decoded(section(), page, type, decoder);
    }
}
