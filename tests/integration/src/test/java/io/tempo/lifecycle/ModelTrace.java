package io.tempo.lifecycle;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** A trace of the model. Its first span is the root. */
final class ModelTrace {

    final String tenant;
    final String id;
    final List<ModelSpan> spans = new ArrayList<>();

    /** Has several elements if its fragments may have reached different replicas. */
    final Set<String> owners = new HashSet<>();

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
