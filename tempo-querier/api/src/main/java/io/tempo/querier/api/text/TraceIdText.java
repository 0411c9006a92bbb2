package io.tempo.querier.api.text;

import io.tempo.core.model.TraceId;

import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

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

    /** The groups of a match, joined, are the id. */
    private record Form(Pattern pattern, boolean isCertain) {

        Form(String pattern, boolean isCertain) {
            this(Pattern.compile(pattern.replace("#", HEX), Pattern.CASE_INSENSITIVE), isCertain);
        }
    }

    private static final List<Form> FORMS =
            List.of(
                    // W3C's traceparent, and the header of AWS X-Ray, where Self is a load
                    // balancer.
                    new Form(START + "#{2}-(#{32})-#{16}-#{2}" + END, true),
                    new Form(START + "(?<!Self=)1-(#{8})-(#{24})" + END, true),
                    // trace_id=…, "traceId": "…", X-B3-TraceId: …, uber-trace-id: …
                    new Form(
                            "(?<!link:)trace[-_.: ]?id[\"'\\\\\\s]{0,4}[=:\\s][\"'\\\\\\s]{0,4}"
                                    + "(?:0x)?(#{15,32})"
                                    + END,
                            true),
                    new Form("\\A(?:0x(#{15,32})|(#{32}))\\z", true),
                    new Form("\\A\"?(#{15,32})\"?\\z", false),
                    new Form("\\A(#{8})-(#{4})-(#{4})-(#{4})-(#{12})\\z", false),
                    // In a URL, or in a log line without a label; not the value of another key.
                    new Form(
                            "(?:[?&]id=|(?<![=\\s][\"'`]|=|=\\s)" + START + ")(#{32})" + END,
                            false),
                    // Spring's [application,trace,span] and [trace-span], and B3's header, with 64
                    // bits.
                    new Form(START + "(#{16})[-,:/ ]#{16}" + END, false));

    /** The most likely id in a text. */
    public static Optional<TraceIdText> in(String text) {
        for (Form form : FORMS) {
            Matcher match = form.pattern.matcher(text.strip());
            if (match.find()) {
                StringBuilder digits = new StringBuilder();
                for (int group = 1; group <= match.groupCount(); group++) {
                    digits.append(match.group(group) == null ? "" : match.group(group));
                }
                return Optional.of(new TraceIdText(digits.toString(), form.isCertain));
            }
        }
        return Optional.empty();
    }

    /** The id. */
    public TraceId id() {
        return TraceId.fromHex(digits);
    }

    /** The query for the trace. */
    public String traceQuery() {
        return "{ trace:id = \"" + id().toHex() + "\" }";
    }

    /** The query for spans that have the digits in some field. */
    public String wordQuery() {
        return QueryText.filter(List.of(QueryText.words(digits)));
    }
}
