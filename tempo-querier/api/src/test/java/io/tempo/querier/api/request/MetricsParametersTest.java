package io.tempo.querier.api.request;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.linecorp.armeria.common.QueryParams;

import io.tempo.core.config.QueryFrontendConfig;
import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.traceql.metrics.TimeAxis;

import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.math.BigDecimal;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;

class MetricsParametersTest {

    private static final long SECOND = 1_000_000_000L;
    private static final Instant NOW = Instant.ofEpochSecond(1_767_225_607, 123_456_789);
    private static final long NOW_NANOS = 1_767_225_607_123_456_789L;
    private static final QueryFrontendConfig ONE_DAY = config("metrics: {max_duration: 24h}");
    private static final QueryFrontendConfig ANY_DURATION = ConfigLoader.defaults().queryFrontend();

    private static MetricsParameters range(QueryFrontendConfig config, String query)
            throws ApiException {
        return MetricsParameters.parse(parameters(query), false, config, Duration.ZERO, NOW);
    }

    private static MetricsParameters range(String query) throws ApiException {
        return range(ONE_DAY, "q=x&" + query);
    }

    private static MetricsParameters instant(String query) throws ApiException {
        return MetricsParameters.parse(
                parameters("q=x&" + query), true, ONE_DAY, Duration.ZERO, NOW);
    }

    private static Parameters parameters(String query) {
        return new Parameters(QueryParams.fromQueryString(query));
    }

    private static QueryFrontendConfig config(String yaml) {
        return ConfigLoader.fromYaml("query_frontend: {" + yaml + "}").queryFrontend();
    }

    @Test
    void withoutTimesTheLastHourIsAskedFor() throws ApiException {
        MetricsParameters parameters = range("");
        assertThat(parameters.instant()).isFalse();
        assertThat(parameters.axis())
                .isEqualTo(
                        new TimeAxis(1_767_221_985 * SECOND, 1_767_225_600 * SECOND, 15 * SECOND));
        assertThat(parameters.maxExemplars()).isEqualTo(100);
        assertThat(parameters.maxSeries()).isZero();
    }

    @ParameterizedTest
    @CsvSource({
        "start=1000&end=1060&step=15, 975, 1065, 15",
        "start=1000&end=1060&step=15s, 975, 1065, 15",
        "start=1000.5&end=1060.25&step=0.5, 1000, 1060.5, 0.5",
        "start=1000000000000&end=1060000000000&step=15, 975, 1065, 15",
        "start=1970-01-01T00:16:40Z&end=1970-01-01T01:18:40%2B01:00&step=1m, 900, 1140, 60",
        "end=1060&since=1m&step=15, 975, 1065, 15",
        "start=3000&end=10800&step=1h, 0, 10800, 3600",
        "start=7200&end=14400&step=1h, 3600, 14400, 3600",
    })
    void timesMayBeWrittenInSeveralWays(String query, double start, double end, double step)
            throws ApiException {
        assertThat(range(query).axis())
                .isEqualTo(
                        new TimeAxis(
                                (long) (start * SECOND),
                                (long) (end * SECOND),
                                (long) (step * SECOND)));
    }

    @Test
    void whatGrafanaOpensWithIsNoError() throws ApiException {
        for (String since : new String[] {"5m", "30m", "1h", "6h", "1d"}) {
            assertThat(range("since=" + since).axis().intervals()).isBetween(200, 500);
            assertThat(instant("since=" + since).axis().intervals()).isOne();
        }
    }

    @Test
    void anInstantQueryHasOneIntervalAndNoExemplars() throws ApiException {
        MetricsParameters parameters = instant("start=1000&end=1061&step=15&exemplars=5");
        assertThat(parameters.axis())
                .isEqualTo(new TimeAxis(1000 * SECOND, 1061 * SECOND, 61 * SECOND));
        assertThat(parameters.instant()).isTrue();
        assertThat(parameters.maxExemplars()).isZero();
        assertThat(parameters.request(5).maxBytes()).isEqualTo(5);
    }

    @ParameterizedTest
    @CsvSource({
        "exemplars=0, 100",
        "exemplars=7, 7",
        "exemplars=100000, 100",
        "exemplars=many, 100",
        "exemplars=-1, 100",
    })
    void exemplarsAreCapped(String query, int expected) throws ApiException {
        assertThat(range(query).maxExemplars()).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"'', 50", "maxSeries=20, 20", "maxSeries=60, 50"})
    void aClientMayAskForFewerSeries(String query, int expected) throws ApiException {
        QueryFrontendConfig config = config("metrics: {max_response_series: 50}");
        assertThat(range(config, "q=x&" + query).maxSeries()).isEqualTo(expected);
    }

    @Test
    void theOlderNameOfTheQueryIsReadWhereTheNewerIsMissing() throws ApiException {
        assertThat(range(ONE_DAY, "query=a").query()).isEqualTo("a");
        assertThat(range(ONE_DAY, "query=a&q=b").query()).isEqualTo("b");
    }

    @Test
    void anEndTooCloseToNowIsPulledBack() throws ApiException {
        QueryFrontendConfig config = config("query_end_cutoff: 30s");
        MetricsParameters range = range(config, "q=x&since=5m&step=10");
        assertThat(range.axis().endNanos()).isEqualTo(1_767_225_570 * SECOND);
        MetricsParameters instant =
                MetricsParameters.parse(
                        parameters("q=x&since=5m"), true, config, Duration.ZERO, NOW);
        assertThat(instant.axis().endNanos()).isEqualTo(NOW_NANOS - 30 * SECOND);
        assertThatThrownBy(() -> range(config, "q=x&since=20s&step=1"))
                .hasMessageContaining("query_end_cutoff");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '#',
            value = {
                "start=abc # invalid start: expected unix seconds",
                "start=-5 # invalid start",
                "start=99999999999999999999999 # invalid start",
                "end=2026-13-01T00:00:00Z # invalid end",
                "end=9223372036854775807 # invalid end",
                "start=. # invalid start",
                "start=1e9 # invalid start",
                "start=1060&end=1000 # start must be before end",
                "start=1000&end=1000 # start must be before end",
                "since=1x # invalid since: expected a duration",
                "since=0 # invalid since",
                "since=999999999y # invalid since",
                "step=0 # invalid step: expected a positive",
                "step=-1s # invalid step",
                "step=soon # invalid step",
                "step=99999999999999 # invalid step",
                "since=1h&step=1ms # invalid step: 1ms would give more than"
                        + " 10000 intervals; use at least 360ms",
                "start=1000&end=1767225607 #"
                        + " a metrics query covers at most 24h0m0s (metrics.max_duration)",
                "maxSeries=x # invalid maxSeries",
            })
    void saysWhichParameterIsWrong(String query, String message) {
        assertThatThrownBy(() -> range(query))
                .isInstanceOf(ApiException.class)
                .hasMessageContaining(message);
    }

    @Test
    void aQueryIsRequired() {
        assertThatThrownBy(() -> range(ONE_DAY, "step=15"))
                .isInstanceOf(ApiException.class)
                .hasMessageContaining("invalid q");
    }

    @Test
    void aTenantMayHaveAnotherLongestRange() throws ApiException {
        Parameters parameters = parameters("q=x&since=2h");
        assertThatThrownBy(
                        () ->
                                MetricsParameters.parse(
                                        parameters, false, ONE_DAY, Duration.ofHours(1), NOW))
                .hasMessageContaining("1h0m0s");
    }

    @Property(tries = 2000)
    void anythingElseIsRefusedWithStatus400(
            @ForAll String start,
            @ForAll String end,
            @ForAll String since,
            @ForAll String step,
            @ForAll String exemplars) {
        String query =
                "q=x&start="
                        + encoded(start)
                        + "&end="
                        + encoded(end)
                        + "&since="
                        + encoded(since)
                        + "&step="
                        + encoded(step)
                        + "&exemplars="
                        + encoded(exemplars);
        try {
            range(ONE_DAY, query);
        } catch (ApiException e) {
            assertThat(e.status().code()).isEqualTo(400);
            assertThat(e.getMessage()).hasSizeLessThan(500);
        }
    }

    @Property(tries = 5000)
    void numbersMakeAnAxisOrAreRefused(
            @ForAll long start, @ForAll long end, @ForAll long step, @ForAll boolean instant) {
        try {
            MetricsParameters parameters =
                    MetricsParameters.parse(
                            Parameters.NONE
                                    .with("q", "x")
                                    .with("start", BigDecimal.valueOf(start, 9).toPlainString())
                                    .with("end", BigDecimal.valueOf(end, 9).toPlainString())
                                    .with("step", step == 0 ? null : step + "ns"),
                            instant,
                            ANY_DURATION,
                            Duration.ZERO,
                            NOW);
            assertThat(parameters.axis().intervals()).isBetween(1, 10_003);
            TimeAxis axis = parameters.axis();
            if (start < NOW_NANOS - axis.stepNanos()) {
                assertThat(axis.endNanos())
                        .isLessThanOrEqualTo(NOW_NANOS)
                        .isGreaterThan(Math.min(end, NOW_NANOS) - axis.stepNanos());
            } else {
                assertThat(axis.endNanos()).isGreaterThan(axis.startNanos());
            }
        } catch (ApiException e) {
            assertThat(e.status().code()).isEqualTo(400);
        }
    }

    private static String encoded(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8);
    }
}
