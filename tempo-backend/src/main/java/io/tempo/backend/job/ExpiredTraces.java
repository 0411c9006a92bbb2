package io.tempo.backend.job;

import com.google.common.cache.CacheBuilder;
import com.google.common.cache.CacheLoader;
import com.google.common.cache.LoadingCache;
import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.merge.DropFilter;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.search.MatchingTraces;
import io.tempo.core.traceql.Pipeline;
import io.tempo.core.traceql.Query;
import io.tempo.core.traceql.SpanRelations;
import io.tempo.core.traceql.engine.QuerySemanticsRevision;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * Selects the traces whose retention has ended. The first rule that matches a trace decides.
 *
 * @param others whether traces that match no rule are expired
 */
public record ExpiredTraces(List<Rule> rules, boolean others) implements JobTraceFilter {

    /**
     * A rule for the traces that a query finds.
     *
     * @param query TraceQL that finds spans
     * @param expired whether the traces are dropped
     */
    public record Rule(String query, boolean expired) {}

    /** Retention asks for the signature of each block in each pass, so queries are parsed once. */
    private static final LoadingCache<String, List<Integer>> REVISIONS =
            CacheBuilder.newBuilder()
                    .maximumSize(10_000)
                    .build(
                            CacheLoader.from(query ->
                                    QuerySemanticsRevision.revisions(
                                            (Pipeline) RedactionSelector.parse(query).body())));

    /** Creates the selection from rules that the configuration has already validated. */
    public ExpiredTraces {
        rules = List.copyOf(rules);
    }

    /**
     * Whether the validated query of a rule may find other traces than at a {@linkplain
     * QuerySemanticsRevision revision}.
     */
    public static boolean hasChangedSince(int revision, String query) {
        return REVISIONS.getUnchecked(query).stream().anyMatch(change -> change > revision);
    }

    /**
     * The value of {@link BlockMeta#retentionApplied} for a block without these traces: a hash of
     * the queries, a colon, and for each rule and then for the other traces a 1 if they have
     * expired, else a 0. It has no text of the queries, which may name personal data.
     */
    public String signature() {
        Hasher queries = Hashing.sha256().newHasher();
        StringBuilder flags = new StringBuilder();
        for (Rule rule : rules) {
            queries.putInt(rule.query.length()).putString(rule.query, StandardCharsets.UTF_8);
            // Include the query's revisions: under earlier releases the same rule dropped other
            // traces.
            REVISIONS.getUnchecked(rule.query).forEach(revision -> queries.putInt(-revision));
            flags.append(rule.expired ? '1' : '0');
        }
        return HexFormat.of().toHexDigits(queries.hash().asLong()) + ":" + flags + (others ? 1 : 0);
    }

    /**
     * Whether these traces are all among those with a {@link #signature}, which may be any text.
     */
    public boolean areCoveredBy(String signature) {
        String own = signature();
        int flags = own.indexOf(':') + 1;
        return signature.length() == own.length()
                && signature.regionMatches(0, own, 0, flags)
                && IntStream.range(flags, own.length())
                        .allMatch(i -> own.charAt(i) == '0' || signature.charAt(i) == '1');
    }

    @Override
    public DropFilter filter(Lists lists) {
        List<MatchingTraces> queries = new ArrayList<>();
        for (Rule rule : rules) {
            queries.add(MatchingTraces.forRetention(RedactionSelector.parse(rule.query)));
        }
        return table -> expired(table, queries);
    }

    private BitSet expired(TraceTable table, List<MatchingTraces> queries) throws IOException {
        BitSet expired = new BitSet();
        BitSet undecided = new BitSet();
        undecided.set(0, table.traceCount());
        for (int i = 0; i < rules.size() && !undecided.isEmpty(); i++) {
            BitSet found = queries.get(i).in(table);
            if (rules.get(i).expired) {
                BitSet decided = (BitSet) found.clone();
                decided.and(undecided);
                expired.or(decided);
            }
            undecided.andNot(found);
        }
        if (others) {
            expired.or(undecided);
        }
        return expired;
    }

    @Override
    public boolean readsAllAttributes() {
        return rules.stream()
                .anyMatch(rule ->
                        MatchingTraces.of(RedactionSelector.parse(rule.query))
                                .readsAllAttributes());
    }

    /** The fragments of one trace. */
    public interface Parts {
        boolean anyMatches(MatchingTraces query) throws IOException;
    }

    /** Whether a trace is expired; empty if that depends on a rule that needs it in one piece. */
    public Optional<Boolean> judgeByParts(Parts parts) throws IOException {
        for (Rule rule : rules) {
            Query query = RedactionSelector.parse(rule.query);
            if (SpanRelations.needsWholeTraces(query)) {
                return Optional.empty();
            }
            if (parts.anyMatches(MatchingTraces.of(query))) {
                return Optional.of(rule.expired);
            }
        }
        return Optional.of(others);
    }
}
