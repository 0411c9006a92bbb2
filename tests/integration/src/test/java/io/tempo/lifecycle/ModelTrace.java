package io.tempo.lifecycle;

import java.util.ArrayList;
import java.util.List;

/** A trace of the model. Its first span is the root. */
final class ModelTrace {

    final String tenant;
    final String id;
    final List<ModelSpan> spans = new ArrayList<>();

    /** Whether its spans arrive over an hour apart, so that they may count as several traces. */
    boolean isScattered;

    ModelTrace(String tenant, String id) {
        this.tenant = tenant;
        this.id = id;
    }

    ModelSpan root() {
        return spans.getFirst();
    }

    List<ModelSpan> sentSpans() {
        return spans.stream().filter(span -> span.state != ModelSpan.State.UNSENT).toList();
    }
}
