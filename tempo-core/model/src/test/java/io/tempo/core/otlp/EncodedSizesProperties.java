package io.tempo.core.otlp;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.CodedOutputStream;

import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.testing.RandomTraces;

import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

import java.util.Random;

class EncodedSizesProperties {

    @Property(tries = 200)
    void sizesAreThoseOfProtobuf(@ForAll long seed) throws Exception {
        SpanColumns columns =
                OtlpColumnAppender.columnsOf(
                        new RandomTraces(new Random(seed)).request().toByteArray());
        EncodedSizes sizes = new EncodedSizes(columns);
        for (int span = 0; span < columns.spanCount; span++) {
            ResourceSpans resource =
                    TraceEncoder.toTrace(columns, new int[] {span}, 0, 1).getResourceSpans(0);
            ScopeSpans scope = resource.getScopeSpans(0);

            assertThat(sizes.span(span))
                    .isEqualTo(CodedOutputStream.computeMessageSize(2, scope.getSpans(0)));
            assertThat(sizes.scope(columns.spanScope[span]))
                    .isEqualTo(CodedOutputStream.computeMessageSize(1, scope.getScope()));
            assertThat(sizes.resource(columns.spanResource[span]))
                    .isEqualTo(CodedOutputStream.computeMessageSize(1, resource.getResource()));
        }
    }
}
