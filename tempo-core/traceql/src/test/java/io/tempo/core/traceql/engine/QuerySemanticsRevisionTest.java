package io.tempo.core.traceql.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.traceql.Pipeline;
import io.tempo.core.traceql.TraceQl;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;

final class QuerySemanticsRevisionTest {

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{ } | sum(span.price) > 100",
                "{ } | 1 < count() + min(.price * 2)",
                "({ } | max(resource.n) > 1) && ({ status = error })",
                "{ event:name = `a` && event.x = 1 } | count() > 0",
                "{ link.a = 1 && name = `a` && link.b != nil } !> { }",
                "{ event:name = `a` && event.x = 1 } || { status = error }",
                "{ event:name = `a` && event.x + 1 > 2 }",
                "{ event:name = `a` && event.escaped }",
                "{ event:name = `a` && event.x = 1 && !(name = `a`) }",
                "{ event.x = 1 } | by(event:name) | count() > 1",
                "{ event:name = `a` } | max(event:timeSinceStart) > 1s"
            })
    void theseMayFindOtherTraces(String query) {
        assertThat(hasChanged(query)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{ status = error }",
                "{ span.price > 100 } | count() > 1000",
                "{ } | avg(duration) > 1s | max(span:childCount) > 5",
                "{ span.tags = `a` } | by(span.tags) | count() > 1",
                "{ event:name = `a` && event.x = 1 } | { kind = server } | select(event.y)",
                "{ event:name = `a` && link.x = 1 && name = `a` } | count() > 0",
                "{ event:name = `a` } && { event.x = 1 }",
                "{ event:name = `a` || event.x = 1 } | count() > 0",
                "{ event:name = `a` && !(event.x = 1) } | count() > 0",
                "{ status = error } | by(event:name) | count() > 1"
            })
    void theseFindTheSame(String query) {
        assertThat(hasChanged(query)).isFalse();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{ span.vip || status = error }",
                "{ name = `a` || name = `b` || !.cached }",
                "{ kind = server && !(event.escaped || name = `a`) }",
                "{ } > { (.a || .b) = true }",
                "{ } | by(.a || name = `a`) | count() > 1"
            })
    void anAlternativeThatMayBeMissingChangedInRevision2(String query) {
        assertThat(revisions(query)).containsExactly(2);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{ span.vip = true || status = error }",
                "{ span.vip } || { status = error }",
                "{ (span.vip && kind = server) || !(span.n > 1) || span.x = nil }",
                "{ span.vip && status = error }",
                "{ span:service = `a` && span.outcome = `failed` }"
            })
    void otherAlternativesFindTheSame(String query) {
        assertThat(revisions(query)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{ span:outcome = `failed` }",
                "{ } > { !(trace:outcome = `ok`) }",
                "{ } | by(span:operation) | count() > 1",
                "{ span:callTarget != nil }"
            })
    void outcomesAndNamesChangedInRevision2(String query) {
        assertThat(revisions(query)).containsExactly(2);
    }

    private static boolean hasChanged(String query) {
        return revisions(query).contains(1);
    }

    private static List<Integer> revisions(String query) {
        return QuerySemanticsRevision.revisions((Pipeline) TraceQl.parseAndValidate(query).body());
    }
}
