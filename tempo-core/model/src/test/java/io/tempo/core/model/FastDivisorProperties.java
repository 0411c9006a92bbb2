package io.tempo.core.model;

import static org.assertj.core.api.Assertions.assertThat;

import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.LongRange;

class FastDivisorProperties {

    @Property
    void dividesExactlyAlsoAroundMultiples(
            @ForAll long number, @ForAll @LongRange(min = 1) long by) {
        FastDivisor divisor = new FastDivisor(by);
        long multiple = number - Long.remainderUnsigned(number, by);
        for (long n : new long[] {number, multiple - 1, multiple, multiple + 1}) {
            assertThat(divisor.divide(n)).isEqualTo(Long.divideUnsigned(n, by));
        }
    }
}
