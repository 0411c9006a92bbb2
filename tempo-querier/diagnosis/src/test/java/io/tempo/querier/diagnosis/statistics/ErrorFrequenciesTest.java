package io.tempo.querier.diagnosis.statistics;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.HashMap;
import java.util.Map;

class ErrorFrequenciesTest {

    @ParameterizedTest
    @CsvSource({
        "11, 1000, 0, 1000, 1, NEW",
        "10, 1000, 0, 1000, 1, UNCLEAR",
        "110, 10000, 0, 10000, 0.01, UNCLEAR",
        "200, 1000, 100, 1000, 1, GROWING",
        "199, 1000, 100, 1000, 1, USUAL",
        "20, 1000, 10, 1000, 1, UNCLEAR",
        "800, 1000, 600, 1000, 1, GROWING",
        "799, 1000, 600, 1000, 1, USUAL",
        "1000, 1000, 1000, 1000, 1, USUAL",
        "100, 0, 0, 100, 1, NEW",
        "0, 1000, 0, 1000, 1, UNCLEAR",
        "100, 100, 5, 5, 1, USUAL",
        "100, 100, 4, 4, 1, UNCLEAR"
    })
    void trendNeedsBothALargeAndASignificantIncrease(
            double count, double requests, double before, double of, double stored, Trend trend) {
        assertThat(new ErrorFrequencies(count, requests, before, of, stored).trend())
                .isEqualTo(trend);
    }

    @Test
    void rareErrorsIncreaseOnlyTogether() {
        Map<String, ErrorFrequencies> errors = new HashMap<>();
        errors.put("constant", new ErrorFrequencies(330, 1000, 300, 1000));
        errors.put("new", new ErrorFrequencies(50, 1000, 0, 1000));
        errors.put("rare", new ErrorFrequencies(6, 1000, 0, 1000));
        assertThat(ErrorFrequencies.increased(errors)).containsExactly("new");
        errors.put("also rare", new ErrorFrequencies(6, 1000, 0, 1000));
        assertThat(ErrorFrequencies.increased(errors)).containsOnly("new", "rare", "also rare");
    }
}
