package io.tempo.querier.job;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.columns.SpanColumns;
import io.tempo.core.jobs.OutlineAnswer;
import io.tempo.core.jobs.SpanPlace;
import io.tempo.core.testing.Traces;
import io.tempo.querier.frontend.LargeTraces;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;

class TraceOutlineTest {

    private static final int SPANS = 2_000;

    @Test
    void takesLittleMoreThanItsSpansThoughTheyComeInParts() throws Exception {
        TraceOutline outline = outline(0);
        outline.arrange(SPANS);
        long ofHalf = outline.memoryBytes();
        assertThat(ofHalf).isGreaterThan(36L * SPANS / 2);
        // A few more spans than there is room for.
        outline.add(outline(1).from(SpanPlace.getDefaultInstance(), 500).spans());
        assertThat(outline.count()).isBetween(SPANS / 2 + 1, SPANS / 2 + 100);
        assertThat(outline.memoryBytes()).isBetween(ofHalf, ofHalf * 5 / 4);
    }

    @Test
    void partsThatWentThroughAnotherProcessMakeTheWhole() throws Exception {
        TraceOutline whole = outline(0);
        whole.add(outline(1));
        whole.add(outline(0)); // once more
        assertThat(whole.arrange(SPANS)).isFalse();
        assertThat(whole.count()).isEqualTo(SPANS);

        TraceOutline joined = new TraceOutline();
        Optional<SpanPlace> next = Optional.of(SpanPlace.getDefaultInstance());
        int parts = 0;
        for (; next.isPresent(); parts++) {
            Answer.Outline part = whole.from(next.get(), 30_000);
            OutlineAnswer message = part.spans().toMessage();
            assertThat(message.getSerializedSize()).isLessThan(30_100);
            joined.add(TraceOutline.of(message));
            next = part.next();
        }
        assertThat(parts).isGreaterThan(2);
        joined.arrange(SPANS);
        assertThat(lines(joined)).isEqualTo(lines(whole)).doesNotHaveDuplicates().hasSize(SPANS);
    }

    private static List<String> lines(TraceOutline outline) {
        List<String> lines = new ArrayList<>();
        for (int span = 0; span < outline.count(); span++) {
            StringBuilder line = new StringBuilder();
            for (TraceOutline.Column column : TraceOutline.Column.values()) {
                long value = outline.column(column)[span];
                boolean isText =
                        column == TraceOutline.Column.SERVICE || column == TraceOutline.Column.NAME;
                line.append(isText ? outline.texts().text((int) value) : value).append(' ');
            }
            lines.add(line.toString());
        }
        return lines;
    }

    /** Of every second span of a trace. */
    private static TraceOutline outline(int half) throws Exception {
        SpanColumns columns = Traces.columns(LargeTraces.half(0, SPANS, half).toByteArray());
        BitSet all = new BitSet();
        all.set(0, columns.spanCount);
        TraceOutline outline = new TraceOutline();
        outline.add(columns, all);
        return outline;
    }
}
