package io.tempo.core.index;

import io.tempo.core.columns.SpanWeights;
import io.tempo.core.index.file.IndexFile;
import io.tempo.core.index.file.IndexWriter;
import io.tempo.core.index.search.IndexSearch;
import io.tempo.core.model.Conventions;
import io.tempo.core.names.Infrastructure;
import io.tempo.core.names.MessageNormalizer;
import io.tempo.core.names.OperationNamer;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Finds what is outdated in a file that was written with earlier rules for probes, proxies, pools,
 * GraphQL, streams, messages and sampling weights. Its summary tells whether its blocks may have
 * spans that the earlier rules or today's match, so other files stay in use. So do the parts that
 * only exclude data, until the file is made again. A field with too many values to be listed may
 * have any.
 */
final class NamingRules {

    /** Each file that follows the current rules has this part, with one empty page. */
    static final String MARKER = "naming-rules.2";

    /** The marker of release 0.10, which would rebuild a file without it again and again. */
    static final String EARLIER_MARKER = "naming-rules.1";

    private static final List<String> FACTS =
            List.of("rows.", "error-rows.", "row-sums.", "route-series.", "summed-");
    private static final List<String> FACTS_AND_ROLLUPS = with(FACTS, "rollup.");
    private static final List<String> COMPUTED = with(FACTS_AND_ROLLUPS, "flat.");

    private static final List<String> NAME = List.of("name");
    private static final List<String> SERVICE = List.of("resource.service.name");

    // These words cover the patterns of all releases, which are narrower.
    private static final Predicate<String> STEP_WORDS =
            words("connect|dial|dns|tcp|tls|ipc|socket|pool\\.|result-set|^sql\\.|^http\\.");
    private static final Predicate<String> PROBE_WORDS =
            words("health|read(y|iness)|live|startupz|prometheus|(^|[/ ])(ping|up|metrics)\\b");
    private static final Predicate<String> PROXY_WORDS = words("ingress|contour|emissary|yarp");

    /** The fields from which the messages of errors are read. */
    private static final Predicate<String> MESSAGE_FIELDS =
            words(
                    "^statusMessage$|^(span|event)\\.(.*[._])?(message|msg|error|reason|stacktrace)$"
                        + "|^event\\.error\\.object$");

    private final IndexSearch summary;

    private NamingRules(IndexFile file) {
        summary = new IndexSearch(file);
    }

    /** Marks a file as one that follows the current rules. */
    static void mark(IndexWriter writer) throws IOException {
        writer.pageBeyondLimit(EARLIER_MARKER, new byte[0]);
        writer.pageBeyondLimit(MARKER, new byte[0]);
    }

    /** Returns a file without the parts whose values today's rules may not give. */
    static IndexFile withoutOutdatedParts(IndexFile file) throws IOException {
        if (file.pageCount(MARKER) > 0 || !IndexSearch.isIn(file)) {
            return file;
        }
        NamingRules rules = new NamingRules(file);
        boolean isUnmarked = file.pageCount(EARLIER_MARKER) == 0;
        if (rules.hasAny(ofSpans(List.of(Conventions.GRAPHQL_TYPE)))
                || (isUnmarked && rules.has(ofSpans(Conventions.HTTP_STATUS), "0"::equals))) {
            return file.outdated(COMPUTED);
        }
        if (rules.has(NAME, STEP_WORDS)
                || rules.hasAny(
                        List.of(
                                "span." + SpanWeights.SAMPLE_RATE,
                                "resource." + SpanWeights.SAMPLE_RATE))
                || (isUnmarked && (rules.hasSidecars() || rules.hasJaegerWeights()))) {
            return file.outdated(FACTS_AND_ROLLUPS);
        }
        if (rules.hasProxies()
                || rules.hasProbes()
                || rules.hasStreams()
                || rules.changeMessages()
                || rules.hasJaegerWeights()
                || (isUnmarked && rules.summary.mayHaveLogRecords())) {
            return file.outdated(FACTS);
        }
        // Its rollups are right, but have no weights.
        return isUnmarked && rules.summary.mayHaveThresholds() ? file.outdated(List.of()) : file;
    }

    private boolean hasSidecars() throws IOException {
        return has(SERVICE, Infrastructure::isSidecarService)
                || has(ofSpans(Infrastructure.NODE), Infrastructure::isSidecarNode)
                || has(ofSpans(Infrastructure.UPSTREAM), Infrastructure::isInbound)
                || has(ofSpans(Infrastructure.UPSTREAM), Infrastructure::isOutbound);
    }

    private boolean hasJaegerWeights() throws IOException {
        return has(ofSpans(List.of(SpanWeights.SAMPLER_TYPE)), SpanWeights.PROBABILISTIC::equals);
    }

    private boolean hasProxies() throws IOException {
        return hasSidecars()
                || has(SERVICE, PROXY_WORDS.or(Infrastructure::isProxyService))
                || has(ofSpans(Infrastructure.NODE), Infrastructure::isGatewayNode)
                || has(NAME, Infrastructure::isProxySpan)
                || has(NAME, OperationNamer::isOnlyMethod);
    }

    private boolean hasProbes() throws IOException {
        return has(NAME, PROBE_WORDS)
                || has(paths(), PROBE_WORDS)
                || has(ofSpans(Conventions.ROUTE), PROBE_WORDS)
                || hasAny(ofSpans(Conventions.USER_AGENT));
    }

    private boolean hasStreams() throws IOException {
        return has(ofSpans(Conventions.HTTP_STATUS), "101"::equals)
                || (hasAny(ofSpans(Conventions.RPC))
                        && summary.mayHaveSpanOf(Duration.ofMinutes(1)));
    }

    private boolean changeMessages() throws IOException {
        return has(
                summary.fields().stream().filter(MESSAGE_FIELDS).toList(),
                MessageNormalizer::hasAddressOrForeignQuotes);
    }

    private boolean hasAny(List<String> fields) throws IOException {
        return has(fields, _ -> true);
    }

    private boolean has(List<String> fields, Predicate<String> test) throws IOException {
        return summary.mayHaveUnlisted(fields) || summary.mayHaveValue(fields, test);
    }

    private static Predicate<String> words(String regex) {
        return Pattern.compile(regex, Pattern.CASE_INSENSITIVE).asPredicate();
    }

    private static List<String> paths() {
        return ofSpans(Stream.concat(Conventions.PATH.stream(), Conventions.URL.stream()).toList());
    }

    private static List<String> ofSpans(List<String> keys) {
        return keys.stream().map("span."::concat).toList();
    }

    private static List<String> with(List<String> texts, String more) {
        return Stream.concat(texts.stream(), Stream.of(more)).toList();
    }
}
