package io.tempo.querier.api.text;

import com.google.common.base.Splitter;

import io.tempo.core.model.TraceId;

import java.math.BigInteger;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A part of a pasted text that may be a trace id.
 *
 * @param digits the id as it was written, without separators
 * @param isCertain whether a label or the format shows that it is a trace id. Otherwise it may be
 *     an order number or a hash
 */
public record TraceIdText(String digits, boolean isCertain) {

    private static final String HEX = "[0-9a-f]";
    private static final String START = "(?<![0-9a-z])";
    private static final String END = "(?![0-9a-z])";

    private static final String AFTER_LABEL = "[\"'\\\\\\s]{0,4}[=:\\s][\"'\\\\\\s]{0,4}(?:0x)?";

    /** Matches a decimal ID, by a length that no hexadecimal ID has. */
    private static final Pattern DECIMAL = Pattern.compile("\\d{17,20}");

    /** The most IDs taken from one text, since each costs a lookup. */
    private static final int MAX_IDS = 5;

    /** The groups of a match, joined, are the id. */
    private record Form(Pattern pattern, boolean isCertain) {

        Form(String pattern, boolean isCertain) {
            this(Pattern.compile(pattern.replace("#", HEX), Pattern.CASE_INSENSITIVE), isCertain);
        }

        TraceIdText idOf(MatchResult match) {
            String digits =
                    IntStream.rangeClosed(1, match.groupCount())
                            .mapToObj(match::group)
                            .filter(Objects::nonNull)
                            .collect(Collectors.joining());
            // Datadog's libraries log the lower 64 bits as a decimal number.
            if (isCertain && DECIMAL.matcher(digits).matches()) {
                digits = "%016x".formatted(new BigInteger(digits));
            }
            return new TraceIdText(digits, isCertain);
        }
    }

    private static final List<Form> FORMS =
            List.of(
                    // W3C's traceparent, and the header of AWS X-Ray, where Self is a load
                    // balancer.
                    new Form(START + "#{2}-(#{32})-#{16}-#{2}" + END, true),
                    new Form(START + "(?<!Self=)1-(#{8})-(#{24})" + END, true),
                    // trace_id=…, "traceId": "…", X-B3-TraceId: …, uber-trace-id: …
                    new Form("(?<!link:)trace[-_.: ]?id" + AFTER_LABEL + "(#{15,32})" + END, true),
                    new Form("\\A(?:0x(#{15,32})|(#{32}))\\z", true),
                    new Form("\\A\"?(#{15,32})\"?\\z", false),
                    new Form("\\A(#{8})-(#{4})-(#{4})-(#{4})-(#{12})\\z", false),
                    // After a label that may mean something else, as in a URL.
                    new Form(
                            "(?:[?&]id|(?<![\\w.:-])(?:trace|tid))"
                                    + AFTER_LABEL
                                    + "(#{15,32})"
                                    + END,
                            false),
                    // In a log line without a label; not the value of another key.
                    new Form("(?<![=\\s][\"'`]|=|=\\s)" + START + "(#{32})" + END, false),
                    // Spring's [application,trace,span] and [trace-span], and B3's header, with 64
                    // bits.
                    new Form(START + "(#{16})[-,:/ ]#{16}" + END, false));

    /**
     * The form of an ID in a log line, where it may be the value of any key. In a search, that
     * would be a condition.
     */
    private static final Form IN_LOG_LINE = new Form(START + "(#{32})" + END, false);

    private static final Pattern LOG_LINE =
            Pattern.compile(
                    "(?i)^\\W?\\d{4}-\\d\\d-\\d\\d|(?<![\\w.])(ts|time|timestamp|lvl|level|msg)[\"']?[=:]");

    /** Besides separators, a list may have bullets, and a heading or labels such as "trace_id". */
    private static final Splitter LIST =
            Splitter.onPattern(
                            "[\\s,;|\"'\\[\\]]|(?<!\\S)[-*•](?!\\S)"
                                    + "|\\b(?i:or|and|trace[ _.]?ids?)\\b[:=]?")
                    .omitEmptyStrings();

    private static final Pattern LISTED = Pattern.compile("\\p{XDigit}{15,32}");

    /** Matches lists that are not trace IDs: order numbers, and a trace ID with a span ID. */
    private static final Pattern OTHER_LIST =
            Pattern.compile("(\\d{1,31}+ ?)++|\\p{XDigit}{32} \\p{XDigit}{16}");

    /** The ids of a text that is a list of several and nothing else; none for any other text. */
    public static List<TraceId> listIn(String text) {
        List<String> parts = LIST.splitToList(text);
        return parts.size() < 2
                        || !parts.stream().allMatch(LISTED.asMatchPredicate())
                        || OTHER_LIST.matcher(String.join(" ", parts)).matches()
                ? List.of()
                : parts.stream().map(TraceId::fromHex).distinct().toList();
    }

    /** The query for some traces. */
    public static String queryFor(List<TraceId> ids) {
        return ids.stream()
                .map(id -> "trace:id = \"" + id.toHex() + "\"")
                .collect(Collectors.joining(" || ", "{ ", " }"));
    }

    /** The few most likely ids in a text, the most likely first. */
    public static List<TraceIdText> in(String text) {
        return Stream.concat(
                        FORMS.stream(),
                        Stream.of(IN_LOG_LINE).filter(_ -> LOG_LINE.matcher(text).find()))
                .flatMap(form -> form.pattern.matcher(text.strip()).results().map(form::idOf))
                .distinct()
                .limit(MAX_IDS)
                .toList();
    }

    /** The id. */
    public TraceId id() {
        return TraceId.fromHex(digits);
    }

    /** The query for the traces whose ids end with these digits, if they are half of an id. */
    public Optional<String> lowerHalfQuery() {
        return Optional.of(digits.toLowerCase(Locale.ROOT))
                .filter(half -> half.length() == 16)
                .map(half -> "{ trace:id =~ \".*" + half + "\" }");
    }

    /** The query for spans that have the digits in some field. */
    public String wordQuery() {
        return QueryFormatter.filter(List.of(QueryFormatter.words(digits)));
    }
}
