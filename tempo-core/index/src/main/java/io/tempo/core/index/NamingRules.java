package io.tempo.core.index;

import io.tempo.core.columns.SpanWeights;
import io.tempo.core.index.file.IndexFile;
import io.tempo.core.index.search.IndexSearch;
import io.tempo.core.model.Conventions;
import io.tempo.core.names.Infrastructure;

import java.io.IOException;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Finds what is outdated in a file that was written before the rules for probes, proxies, pools and
 * sampling weights. Its summary tells whether its blocks have such spans, so other files stay in
 * use. So do the parts that only exclude data, until the file is made again.
 */
final class NamingRules {

    /** Each file that follows the current rules has this part, with one empty page. */
    static final String MARKER = "naming-rules.1";

    private static final List<String> FACTS =
            List.of("rows.", "error-rows.", "row-sums.", "route-series.", "summed-");
    private static final List<String> FACTS_AND_ROLLUPS = with(FACTS, "rollup.");
    private static final List<String> COMPUTED = with(FACTS_AND_ROLLUPS, "flat.");

    private static final List<String> NAME = List.of("name");
    private static final List<String> SERVICE = List.of("resource.service.name");

    private final IndexSearch summary;

    private NamingRules(IndexFile file) {
        summary = new IndexSearch(file);
    }

    /** Returns a file without the parts whose values today's rules may not give. */
    static IndexFile withoutOutdatedParts(IndexFile file) throws IOException {
        if (file.pageCount(MARKER) > 0 || !IndexSearch.isIn(file)) {
            return file;
        }
        NamingRules rules = new NamingRules(file);
        if (rules.changeOutcomes()) {
            return file.outdated(COMPUTED);
        }
        if (rules.changeCalls() || rules.changeWeights()) {
            return file.outdated(FACTS_AND_ROLLUPS);
        }
        if (rules.changeFacts()) {
            return file.outdated(FACTS);
        }
        // Its rollups are right, but have no weights.
        return rules.summary.mayHaveThresholds() ? file.outdated(List.of()) : file;
    }

    private boolean changeOutcomes() throws IOException {
        return has(ofSpans(Conventions.HTTP_STATUS), "0"::equals);
    }

    private boolean changeCalls() throws IOException {
        return has(SERVICE, Infrastructure::isSidecarService)
                || has(ofSpans(Infrastructure.NODE), Infrastructure::isSidecarNode)
                || has(ofSpans(Infrastructure.UPSTREAM), Infrastructure::isInbound)
                || has(ofSpans(Infrastructure.UPSTREAM), Infrastructure::isOutbound)
                || has(NAME, Infrastructure::isNetworkStep, List.of("dns.lookup"))
                || has(NAME, Infrastructure::isPoolStep, List.of("pg-pool.connect", "connect"));
    }

    private boolean changeWeights() throws IOException {
        List<String> rates =
                List.of("span." + SpanWeights.SAMPLE_RATE, "resource." + SpanWeights.SAMPLE_RATE);
        return has(rates, _ -> true)
                || has(
                        ofSpans(List.of(SpanWeights.SAMPLER_TYPE)),
                        SpanWeights.PROBABILISTIC::equals);
    }

    private boolean changeFacts() throws IOException {
        List<String> paths = Infrastructure.USUAL_PROBE_PATHS;
        return has(SERVICE, Infrastructure::isProxyService)
                || has(ofSpans(Infrastructure.NODE), Infrastructure::isGatewayNode)
                || has(NAME, Infrastructure::isProxySpan, List.of("/", "ingress"))
                || has(
                        NAME,
                        Infrastructure::isProbeName,
                        paths.stream().map("GET "::concat).toList())
                || has(ofSpans(Conventions.USER_AGENT), Infrastructure::isProbeAgent)
                || has(
                        ofSpans(with(Conventions.PATH, "http.route")),
                        Infrastructure::isProbePath,
                        paths)
                || has(ofSpans(Conventions.URL), Infrastructure::isProbePath, List.of())
                || summary.mayHaveLogRecords();
    }

    private boolean has(List<String> fields, Predicate<String> test) throws IOException {
        return summary.mayHaveValue(fields, test) || summary.mayHaveUnlisted(fields);
    }

    /**
     * For fields that often have too many values to be listed. Only the usual ones are looked up.
     */
    private boolean has(List<String> fields, Predicate<String> test, List<String> usual)
            throws IOException {
        return summary.mayHaveValue(fields, test)
                || (summary.mayHaveUnlisted(fields) && summary.mayHaveAny(fields, usual));
    }

    private static List<String> ofSpans(List<String> keys) {
        return keys.stream().map("span."::concat).toList();
    }

    private static List<String> with(List<String> texts, String more) {
        return Stream.concat(texts.stream(), Stream.of(more)).toList();
    }
}
