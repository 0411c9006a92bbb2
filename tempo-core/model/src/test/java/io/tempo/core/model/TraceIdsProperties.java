package io.tempo.core.model;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Sets;

import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

import java.util.Set;

class TraceIdsProperties {

    @Property(tries = 200)
    void unionAndIntersectionAreThoseOfSets(@ForAll Set<Byte> some, @ForAll Set<Byte> others) {
        assertThat(idsOf(some).union(idsOf(others))).isEqualTo(idsOf(Sets.union(some, others)));
        assertThat(idsOf(some).intersection(idsOf(others)))
                .isEqualTo(idsOf(Sets.intersection(some, others)));
    }

    private static TraceIds idsOf(Set<Byte> numbers) {
        return TraceIds.of(
                numbers.stream().map(number -> new TraceId(number % 3, number)).toList());
    }
}
