package io.tempo.querier.api.request;

import com.google.common.io.BaseEncoding;
import com.google.protobuf.InvalidProtocolBufferException;

import io.tempo.core.jobs.PageTokenMessage;
import io.tempo.querier.frontend.SearchPage;
import io.tempo.querier.job.PositionCodec;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The token with which a client gets the next page of a search. It holds all state of the search,
 * so any query-frontend can continue it at any time. It needs no signature, because a forged token
 * only gives another page of the caller's own data.
 *
 * @param question a hash of the search's TraceQL query, or of the tags that it searches for
 * @param window the time range of the first page, so that a range such as "the last hour" stays the
 *     same on later pages
 */
public record PageToken(int question, TimeWindow window, SearchPage page) {

    public static final String PARAMETER = "page";

    /**
     * The token that requests the first page and a next-page token. Without it none is sent, since
     * Tempo's strict clients refuse unknown fields.
     */
    public static final String FIRST = "first";

    /**
     * Reads a token.
     *
     * @param question the hash of the search that it came with
     */
    static PageToken parse(String text, int question) throws ApiException {
        PageToken token;
        try {
            token = of(PageTokenMessage.parseFrom(BaseEncoding.base64Url().decode(text.strip())));
        } catch (IllegalArgumentException | InvalidProtocolBufferException e) {
            throw Parameters.invalid(
                    PARAMETER, "expected \"first\" or the nextPage of an earlier response", text);
        }
        if (token.question != question) {
            throw ApiException.badRequest(
                    "invalid page: it belongs to another search; repeat the query that it came"
                            + " from, or begin with page=first");
        }
        return token;
    }

    private static PageToken of(PageTokenMessage message) {
        long start = Integer.toUnsignedLong(message.getStartSeconds());
        long end = Integer.toUnsignedLong(message.getEndSeconds());
        int count = message.getShownCount();
        if (end == 0
                || start > end
                || count > SearchPage.MAX_SHOWN
                || count != message.getLowestRanksCount()) {
            throw new IllegalArgumentException("inconsistent fields");
        }
        List<SearchPage.Shown> shown = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            shown.add(new SearchPage.Shown(message.getShown(i), message.getLowestRanks(i)));
        }
        SearchPage page =
                new SearchPage(
                        message.hasAfter()
                                ? Optional.of(PositionCodec.decode(message.getAfter()))
                                : Optional.empty(),
                        shown);
        return new PageToken(message.getQuestion(), new TimeWindow(start, end), page);
    }

    /** The token of another page of the same search. */
    public PageToken at(SearchPage other) {
        return new PageToken(question, window, other);
    }

    /** Letters, digits, {@code -} and {@code _}. */
    public String text() {
        PageTokenMessage.Builder message =
                PageTokenMessage.newBuilder()
                        .setQuestion(question)
                        .setStartSeconds((int) window.startSeconds())
                        .setEndSeconds((int) window.endSeconds());
        page.after().map(PositionCodec::encode).ifPresent(message::setAfter);
        page.shown()
                .forEach(
                        shown -> message.addShown(shown.hash()).addLowestRanks(shown.lowestRank()));
        return BaseEncoding.base64Url().omitPadding().encode(message.build().toByteArray());
    }
}
