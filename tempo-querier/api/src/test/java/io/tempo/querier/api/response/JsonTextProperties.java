package io.tempo.querier.api.response;

import static org.assertj.core.api.Assertions.assertThat;

import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

import java.math.BigDecimal;
import java.util.Random;

final class JsonTextProperties {

    @Property(tries = 500)
    void numbersAreShortestDecimalsWithoutAnExponent(@ForAll long seed) {
        Random random = new Random(seed);
        double number = random.nextDouble(1, 10) * Math.pow(10, random.nextInt(-5, 10));
        StringBuilder text = new StringBuilder();
        JsonText.number(text, number);
        assertThat(text.toString())
                .isEqualTo(BigDecimal.valueOf(number).stripTrailingZeros().toPlainString());
    }
}
