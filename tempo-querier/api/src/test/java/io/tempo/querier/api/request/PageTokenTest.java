package io.tempo.querier.api.request;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.linecorp.armeria.common.QueryParams;

import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.model.TraceId;
import io.tempo.core.search.TracePosition;
import io.tempo.core.testing.Seeds;
import io.tempo.querier.frontend.SearchPage;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Optional;
import java.util.Random;

final class PageTokenTest {

    private static final Instant NOW = Instant.ofEpochSecond(1_767_225_600);
    private static final SearchPage LARGEST =
            new SearchPage(
                    Optional.of(new TracePosition(new TraceId(-1, 7), -2, 3)),
                    Collections.nCopies(SearchPage.MAX_SHOWN, new SearchPage.Shown(-5, 0)));

    private static SearchParameters parse(String query, Instant now, Duration longest)
            throws ApiException {
        return SearchParameters.parse(
                new Parameters(QueryParams.fromQueryString(query)),
                ConfigLoader.defaults().queryFrontend(),
                longest,
                now);
    }

    private static String token() throws ApiException {
        SearchParameters first = parse("q={}&since=14d&page=first", NOW, Duration.ZERO);
        return first.page().orElseThrow().at(LARGEST).text();
    }

    @Test
    void aLaterPageHasTheRangeOfTheFirst() throws ApiException {
        SearchParameters later =
                parse("q={}&since=14d&page=" + token(), NOW.plusSeconds(600), Duration.ZERO);
        assertThat(later.page().orElseThrow().page()).isEqualTo(LARGEST);
        assertThat(later.window().endSeconds()).isEqualTo(NOW.getEpochSecond());
        assertThat(token()).hasSizeLessThan(3000).matches("[A-Za-z][\\w-]+");
    }

    @Test
    void aTokenOfVersion04IsRead() throws ApiException {
        String token =
                "DR-YkkwQ9OvA2QYYhIjB2QYiIAoQAAAAAAAAAAAAAAAAAAAADBGvmN29ee70GBjApP8eKlAZAAAAAAAA"
                    + "ACcAAAAAAAAAAwAAAAAAAAA1AAAAAAAAABEAAAAAAAAAHwAAAAAAAAAtAAAAAAAAAAkAAAAAAAAAOwAA"
                    + "AAAAAAAXAAAAAAAAADIKAAAAAAAAAAAAAA";
        SearchParameters later =
                parse("q={} with (order%3D\"duration\")&page=" + token, NOW, Duration.ZERO);
        SearchPage page = later.page().orElseThrow().page();
        assertThat(page.after().orElseThrow().traceId()).isEqualTo(new TraceId(0, 12));
        assertThat(page.shown()).hasSize(10).contains(new SearchPage.Shown(25, 0));
    }

    @Test
    void aTokenIsRefusedWithAnotherQueryOrBeyondTheLimit() throws ApiException {
        String token = token();
        assertThatThrownBy(() -> parse("q={true}&page=" + token, NOW, Duration.ZERO))
                .hasMessageContaining("belongs to another search");
        assertThatThrownBy(() -> parse("q={}&page=" + token, NOW, Duration.ofDays(1)))
                .hasMessageContaining("search.max_duration");
        assertThatThrownBy(() -> parse("q={}&page=2", NOW, Duration.ZERO))
                .hasMessageContaining("expected \"first\" or the nextPage");
    }

    @Test
    void aDamagedTokenIsReadOrRefused() throws ApiException {
        String token = token();
        Random random = new Random(Seeds.ofRun());
        int refused = 0;
        for (int i = 0; i < 300; i++) {
            char[] text = token.substring(0, 1 + random.nextInt(token.length())).toCharArray();
            text[random.nextInt(Math.min(text.length, 80))] = (char) ('0' + random.nextInt(75));
            try {
                PageToken.parse(new String(text), 0);
            } catch (ApiException e) {
                assertThat(e).hasMessageStartingWith("invalid page");
                refused++;
            }
        }
        assertThat(refused).isGreaterThan(200);
    }
}
